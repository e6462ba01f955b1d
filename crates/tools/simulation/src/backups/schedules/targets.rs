//! Builds the messages of runs in place of the AWS front end, and injects failures.

use std::sync::Arc;
use std::time::Duration;

use async_trait::async_trait;
use bytes::Bytes;
use squorum_node::Gateway;
use squorum_proto::schedule::Failure;
use squorum_proto::topic::Notification;
use squorum_schedules::{Payload, PreparedRun, Run, RunError, Targets};
use squorum_topics::{Publication, Publish, Recipient, SubscriptionId, Topics};
use squorum_types::MessageId;
use squorum_types::service::{Authorized, QueueInfo, SendEntry};
use tokio::time::sleep;

use super::model::{Attempt, DEAD, QUEUES, SharedModel, identify};
use crate::Trace;
use crate::backups::queues::Queue;
use crate::environment::elapsed_ms;
use crate::history::QueueNumber;
use crate::queues::plan::arn_of;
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
            let arn = arn_of(&Queue::new(QUEUES[*queue]).name);
            queues.push(Authorized::new(self.gateway.recipient(&arn).await?));
        }
        let number = self.record(run);
        let body = format!("{} {number}", run.input());
        event!(self.trace, elapsed_ms(), "attempt for {route:?}: {body}");
        let payload = match <[_; 1]>::try_from(queues) {
            Ok([queue]) => {
                let entry = entry(run, &queue, number, body.into());
                Payload::Send(run.arn.group.caller(), queue, entry)
            }
            Err(queues) => Payload::Publish(Authorized::new(publish(queues, number, body.into()))),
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

/// Every attempt has its own deduplication ID, because the execution ID would hide a repeated run.
fn entry(run: &Run<'_>, queue: &QueueInfo, number: usize, body: Bytes) -> SendEntry {
    let (group_id, deduplication_id) = match queue.attributes.is_fifo() {
        true => (run.arn.name().to_owned(), number.to_string()),
        false => Default::default(),
    };
    SendEntry {
        body_md5: [1; 16],
        attributes: Bytes::new(),
        size_bytes: body.len(),
        body,
        delay_seconds: None,
        deliver_at: None,
        group_id,
        deduplication_id,
        deduplicates_by_content: false,
        trace_header: String::new(),
    }
}

fn publish(queues: Vec<Authorized<Arc<QueueInfo>>>, number: usize, message: Bytes) -> Publish {
    let recipients = (1..).zip(queues).map(|(subscription, queue)| Recipient {
        queue,
        subscription: SubscriptionId([subscription; 16]),
        is_raw: true,
        cause: None,
    });
    let publication = Publication {
        id: MessageId((number as u128).to_be_bytes()),
        notification: Notification {
            message,
            ..Notification::default()
        },
        attributes: Bytes::new(),
        group_id: String::new(),
        deduplication_id: String::new(),
        trace_header: String::new(),
        deduplication_hash: None,
        deliver_at: None,
        recipients: recipients.collect(),
    };
    Publish {
        topic_id: 1,
        shard: None,
        deduplication_key: 0,
        publications: vec![publication],
    }
}
