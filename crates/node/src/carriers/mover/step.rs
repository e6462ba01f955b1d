//! One step of one move task, which proposes a command to each partition of the dead-letter queue.

use futures::future::join_all;
use squorum_meta::Command;
use squorum_meta::command::ReportMove;
use squorum_proto::gateway::StalledMove;
use squorum_proto::queue::command::Operation;
use squorum_proto::queue::outcome::Kind;
use squorum_proto::queue::{MoveMessages, MoveRoute, MoveStep, RejectionReason};
use squorum_queue::StoredMessage;
use squorum_types::service::{MoveStatus, MoveTask, QueueInfo, ServiceError};
use squorum_types::{Feature, ShardId};
use tokio::time::Instant;

use super::routes::Destination;
use super::stall::Situation;
use super::state::TaskState;
use crate::error::unavailable;
use crate::operations::Gateway;
use crate::proposals::MetaHandle;
use crate::requests::{OperationError, unexpected};
use crate::shards::Shards;

/// The outcome of a partition's command. If the partition found a message whose destination is
/// unknown, that message is included.
type Response = (MoveStep, Option<StoredMessage>);

pub(super) struct TaskStep<'a> {
    pub(super) meta: &'a MetaHandle,
    pub(super) shards: &'a Shards,
    pub(super) gateway: &'a Gateway,
    pub(super) info: &'a QueueInfo,
    pub(super) task: &'a MoveTask,
}

impl TaskStep<'_> {
    pub(super) async fn run(&self, state: &mut TaskState) -> Result<(), ServiceError> {
        let cancelling = self.task.status == MoveStatus::Cancelling;
        let routes = self.routes(state).await?;
        let failure = routes.as_ref().err().copied();
        let may_move = !cancelling && failure.is_none() && state.failure.is_none();
        let routes = routes.unwrap_or_default();
        let mut destinations = self.destinations(&routes).await?;
        for destination in &mut destinations {
            destination.space = destination.space.saturating_sub(state.arriving() as u32);
        }
        let is_over_quota = destinations.iter().any(|it| it.is_over_quota);
        let count = if may_move && !is_over_quota {
            state.count(self.task)
        } else {
            0
        };
        let responses = self.move_messages(state, count, &routes, &destinations);
        let responses = responses.await;
        let is_source_available = responses.iter().all(Option::is_some);
        let (mut left, mut in_transfer) = (0, 0);
        for (step, message) in responses.into_iter().flatten() {
            let progress = step.progress.unwrap_or_default();
            (left, in_transfer) = (left + progress.left, in_transfer + progress.in_transfer);
            if let Some(unrouted) = progress.unrouted {
                let failure = self.resolve_origin(state, unrouted, message.as_ref());
                state.failure = failure.await?.or(state.failure);
            }
        }
        state.record_in_transfer(in_transfer);
        // Do not report the task as finished while any of its messages may be in transit.
        let end = if !is_source_available || in_transfer > 0 {
            None
        } else if cancelling {
            Some(MoveStatus::Cancelled)
        } else if let Some(failure) = failure.or(state.failure) {
            Some(MoveStatus::Failed(failure))
        } else {
            (left == 0).then_some(MoveStatus::Completed)
        };
        let situation = Situation {
            is_source_available,
            has_transfers: in_transfer > 0,
            is_over_quota,
            is_disk_full: self.is_disk_full(),
            blocked_queue: state.blocked_queue(),
            destinations: &destinations,
        };
        self.publish_stall(state, end.is_none().then_some(situation));
        if end.is_some() || state.report_is_due() {
            self.report(state.moved(), end).await?;
        }
        Ok(())
    }

    fn is_disk_full(&self) -> bool {
        let mut partitions = self.info.partitions(self.shards.initial_count());
        partitions.any(|it| !self.gateway.node.disks.has_space(it.shard))
    }

    /// Tells the monitor whether the task has stalled. A task that has ended has no situation.
    fn publish_stall(&self, state: &mut TaskState, situation: Option<Situation<'_>>) {
        let since = state.stalled_since(self.meta.wall());
        let stall = since.zip(situation).and_then(|(since, situation)| {
            let (obstacle, destination) = situation.obstacle()?;
            Some(StalledMove {
                queue: self.info.id.0,
                since_ms: since.0,
                obstacle: obstacle.into(),
                destination: destination.map(|it| it.name.clone()).unwrap_or_default(),
            })
        });
        state.found_stalled_at = stall.is_some().then(Instant::now);
        let mut stalls = self.gateway.node.stalled_moves.lock();
        match stall {
            Some(stall) => stalls.insert(self.info.id, stall),
            None => stalls.remove(&self.info.id),
        };
    }

    async fn report(&self, moved: u64, end: Option<MoveStatus>) -> Result<(), ServiceError> {
        let report = ReportMove {
            queue: self.info.id,
            number: self.task.number,
            moved,
            end,
        };
        self.meta.propose(&Command::ReportMove(report)).await?;
        Ok(())
    }

    /// Moves `count` messages, spread across the queue's partitions. Returns `None` for each
    /// partition that did not respond.
    async fn move_messages(
        &self,
        state: &mut TaskState,
        count: u32,
        routes: &[MoveRoute],
        destinations: &[Destination],
    ) -> Vec<Option<Response>> {
        let partitions = Vec::from_iter(self.info.partitions(self.shards.initial_count()));
        let shares = state.shares(count, partitions.len());
        let spaces = state.divide_space(&shares, destinations);
        let moves = partitions.into_iter().zip(&shares).zip(spaces);
        let moves = moves.map(|((partition, count), destinations)| {
            let command = MoveMessages {
                task: self.task.number,
                partition: Some(partition.id.into()),
                count: *count,
                routes: routes.to_vec(),
                destinations,
            };
            self.move_in(partition.shard, command)
        });
        let results = join_all(Vec::from_iter(moves)).await;
        let mut responses = Vec::with_capacity(results.len());
        for (index, result) in results.into_iter().enumerate() {
            if let Err(error) = &result {
                tracing::debug!(queue = %self.info.id, index, %error, "a partition could not move messages; will retry");
            }
            let step = result.as_ref().ok().map(|(step, _)| step);
            state.record(index, shares[index], step);
            responses.push(result.ok());
        }
        responses
    }

    async fn move_in(
        &self,
        shard: ShardId,
        mut command: MoveMessages,
    ) -> Result<Response, ServiceError> {
        let shard = self.shards.require(shard)?;
        if !shard.is_available() {
            return Err(unavailable("the shard has no majority"));
        }
        if !shard.has_feature(Feature::MoveOvertaking) {
            // The shard cannot tell the destinations apart, so the messages must fit into each.
            let spaces = command.destinations.drain(..).map(|it| it.space);
            command.count = spaces.fold(command.count, u32::min);
        }
        let session = &shard.session;
        let response = session.propose(Operation::MoveMessages(command)).await;
        if let Err(OperationError::Rejected(RejectionReason::VersionUnknown)) = response {
            // Send the queue's settings to the shard so that the next step can succeed.
            session.propose(self.meta.configure(self.info)?).await?;
        }
        let applied = response?;
        let step = match applied.kind {
            Kind::MoveStep(step) => step,
            Kind::Progress(progress) => MoveStep {
                progress: Some(progress),
                ..MoveStep::default()
            },
            other => return Err(unexpected(&other)),
        };
        Ok((step, applied.messages.into_iter().next()))
    }
}
