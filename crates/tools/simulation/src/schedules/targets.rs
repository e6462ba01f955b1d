//! Builds the messages of runs in place of the AWS front end, and injects failures.

use std::sync::Arc;
use std::time::Duration;

use async_trait::async_trait;
use squorum_node::Gateway;
use squorum_proto::schedule::Failure;
use squorum_schedules::{Payload, PreparedRun, Run, RunError, Targets};
use squorum_topics::Topics;
use squorum_types::service::Authorized;
use tokio::time::sleep;

use super::model::{Attempt, DEAD, QUEUES, SharedModel, identify};
use crate::Trace;
use crate::client::front_end::{Topic, arn_of, entry_with_body, publication, queue_name};
use crate::environment::elapsed_ms;
use crate::history::{QueueNumber, Tag};
use crate::trace::event;

pub(super) struct SimTargets {
    pub(super) gateway: Arc<Gateway>,
    pub(super) model: SharedModel,
    pub(super) trace: Trace,
}

#[async_trait]
impl Targets for SimTargets {
    async fn prepare(&self, run: &Run<'_>) -> Result<PreparedRun, RunError> {
        if self.injects(10) {
            return Err(RunError::permanent("AccessDenied", "simulated"));
        }
        let route = self.model.lock().lives[identify(run.target).0].route;
        self.build(run, route).await
    }

    async fn prepare_dead_letter(
        &self,
        run: &Run<'_>,
        _: &Failure,
    ) -> Result<PreparedRun, RunError> {
        self.build(run, &[DEAD]).await
    }
}

impl SimTargets {
    fn injects(&self, once_in: u64) -> bool {
        let mut model = self.model.lock();
        model.injects_failures && model.random.once_in(once_in)
    }

    async fn build(&self, run: &Run<'_>, route: &[QueueNumber]) -> Result<PreparedRun, RunError> {
        if self.injects(8) {
            return Err(RunError::Temporary(Failure::default()));
        }
        // A slow attempt lets updates, deletes and the runners of other nodes overtake it.
        if self.injects(4) {
            let delay_ms = self.model.lock().random.below(800);
            sleep(Duration::from_millis(delay_ms)).await;
        }
        let mut queues = Vec::new();
        for queue in route {
            let arn = arn_of(&queue_name(QUEUES[*queue]));
            queues.push(Authorized::new(self.gateway.recipient(&arn).await?));
        }
        let number = self.record(run);
        let body = format!("{} {number}", run.input());
        event!(self.trace, elapsed_ms(), "attempt for {route:?}: {body}");
        // Every attempt has its own deduplication ID, because the execution ID would hide a repeated run.
        let tag = Tag(number as u64);
        let payload = match <[_; 1]>::try_from(queues) {
            Ok([queue]) => {
                let group = queue.attributes.is_fifo().then(|| run.arn.name());
                let entry = entry_with_body(tag, group, body.into());
                Payload::Send(run.arn.group.caller(), queue, entry)
            }
            Err(queues) => {
                let publication = publication(tag.0, tag, None, body.into());
                Payload::Publish(Topic::new(1).publish(publication, queues))
            }
        };
        Ok(payload.into())
    }

    /// Records an attempt and returns its number.
    fn record(&self, run: &Run<'_>) -> usize {
        let (mut model, (life, revision)) = (self.model.lock(), identify(run.target));
        let attempt = Attempt {
            life,
            revision,
            scheduled_at_ms: run.scheduled_at_ms,
            execution_id: run.execution_id.clone(),
            built: model.tick(),
            wall_ms_max: model.clock.bounds_ms().end,
        };
        model.attempts.push(attempt);
        model.count("retried runs", (run.attempt > 1).into());
        model.attempts.len() - 1
    }
}
