//! One round of asking: every partition of a queue, at its leader or by this node's board.

use std::sync::Arc;
use std::time::Duration;

use squorum_proto::queue as proto;
use squorum_proto::queue::command::Operation;
use squorum_store::Store;
use squorum_types::PartitionId;
use squorum_types::service::{Delivery, QueueInfo, ServiceError};
use tokio::time::Instant;

use super::Wanted;
use crate::operations::Gateway;
use crate::proposals::{CommandResult, OperationError, ShardHandle, Terms};
use crate::replicas::ReceivePermit;

/// A replica that is further behind than this asks the leader once more than needed.
const SEEN_TIMEOUT: Duration = Duration::from_millis(100);
const SEEN_PAUSE: Duration = Duration::from_millis(1);

impl<S: Store> Gateway<S> {
    /// Asks the leader of every partition. Leaders that cannot be reached are passed over, unless none
    /// can be reached. A partition without a leader is passed over while others have messages; if they
    /// have none, `hold` waits for its leader, since there may be something.
    pub(super) async fn ask_all(
        &self,
        queue: &Arc<QueueInfo>,
        partitions: &[PartitionId],
        wanted: &Wanted,
        hold: bool,
    ) -> Result<Option<Delivery>, ServiceError> {
        let Some(wanted) = &self.within_flight(queue, wanted)? else {
            return Ok(None);
        };
        let mut tally = Tally::default();
        let mut leaderless = Vec::new();
        for partition in partitions {
            if self
                .shard_of(*partition)?
                .group
                .leadership()
                .leader
                .is_none()
            {
                leaderless.push(*partition);
                continue;
            }
            let result = self.ask(queue, *partition, wanted).await;
            if let Some(delivery) = tally.count(result)? {
                return Ok(Some(delivery));
            }
        }
        for partition in leaderless {
            if tally.failure.is_some() || (tally.answered && !hold) {
                break;
            }
            let result = self.receive_fresh(queue, partition, wanted).await;
            if let Some(delivery) = tally.count(result)? {
                return Ok(Some(delivery));
            }
        }
        match tally.failure {
            Some(error) if !tally.answered => Err(error),
            _ => Ok(None),
        }
    }

    /// Receives from a partition if whoever leads it has something.
    pub(super) async fn ask(
        &self,
        queue: &Arc<QueueInfo>,
        partition: PartitionId,
        wanted: &Wanted,
    ) -> Result<Option<Delivery>, ServiceError> {
        if self.shard_of(partition)?.group.can_serve_locally() {
            self.look(queue, partition, wanted).await
        } else {
            self.receive_fresh(queue, partition, wanted).await
        }
    }

    /// Receives from a partition if this node's board says that there is something.
    pub(super) async fn look(
        &self,
        queue: &Arc<QueueInfo>,
        partition: PartitionId,
        wanted: &Wanted,
    ) -> Result<Option<Delivery>, ServiceError> {
        let shard = self.shard_of(partition)?;
        match shard.readiness.claim(partition, shard.log_clock.now()) {
            Some(claim) => self.use_claim(queue, claim, wanted).await,
            None => Ok(None),
        }
    }

    /// Receives with a claim on this node's board, which says for certain that there is something
    /// only if this node leads.
    pub(super) async fn use_claim(
        &self,
        queue: &Arc<QueueInfo>,
        claim: ReceivePermit,
        wanted: &Wanted,
    ) -> Result<Option<Delivery>, ServiceError> {
        let Some(wanted) = &self.within_flight(queue, wanted)? else {
            return Ok(None);
        };
        let partition = claim.partition;
        if self.shard_of(partition)?.group.can_serve_locally() {
            let received = self.receive_from(queue, partition, wanted, false).await;
            at_limit(received, wanted.short)
        } else {
            self.receive_fresh(queue, partition, wanted).await
        }
    }

    /// Receives from a partition if its leader has something.
    async fn receive_fresh(
        &self,
        queue: &Arc<QueueInfo>,
        partition: PartitionId,
        wanted: &Wanted,
    ) -> Result<Option<Delivery>, ServiceError> {
        let make = |queue: &QueueInfo| operation(queue, partition, wanted, false);
        let terms = Terms {
            admission: None,
            fresh: Some(partition),
        };
        match self.call(queue, partition, terms, make).await {
            Ok((applied, _)) => self.answered(queue, partition, wanted, applied).await,
            Err(OperationError::NothingThere { log_index }) => {
                if !self.disks.standby.is_on() {
                    seen(self.shard_of(partition)?, log_index).await;
                }
                Ok(None)
            }
            Err(error) => at_limit(Err(error.into()), wanted.short),
        }
    }

    pub(super) async fn receive_from(
        &self,
        queue: &Arc<QueueInfo>,
        partition: PartitionId,
        wanted: &Wanted,
        replay_only: bool,
    ) -> Result<Option<Delivery>, ServiceError> {
        let make = |queue: &QueueInfo| operation(queue, partition, wanted, replay_only);
        let (applied, _) = self.call(queue, partition, Terms::default(), make).await?;
        self.answered(queue, partition, wanted, applied).await
    }

    /// What a partition has handed out. Waits, not for long, for the dead letters that it sent away.
    async fn answered(
        &self,
        queue: &Arc<QueueInfo>,
        partition: PartitionId,
        wanted: &Wanted,
        applied: CommandResult,
    ) -> Result<Option<Delivery>, ServiceError> {
        let moved = applied.moved;
        let delivery = self.delivery(queue, partition, wanted, applied).await?;
        if moved {
            Box::pin(self.arrived(partition)).await;
        }
        Ok(delivery)
    }
}

/// Waits, not for long, until this node's board shows what the leader's did.
async fn seen(shard: &ShardHandle, log_index: u64) {
    let deadline = Instant::now() + SEEN_TIMEOUT;
    while shard.group.applied_index() < Some(log_index) && Instant::now() < deadline {
        tokio::time::sleep(SEEN_PAUSE).await;
    }
}

/// What the partitions of a queue have said.
#[derive(Default)]
struct Tally {
    /// At least one has said that it has nothing.
    answered: bool,
    failure: Option<ServiceError>,
}

impl Tally {
    /// Passes on what was found, and what is wrong with the request.
    fn count(
        &mut self,
        result: Result<Option<Delivery>, ServiceError>,
    ) -> Result<Option<Delivery>, ServiceError> {
        match result {
            Ok(Some(delivery)) => return Ok(Some(delivery)),
            Ok(None) => self.answered = true,
            Err(error @ ServiceError::Unavailable { .. }) => self.failure = Some(error),
            Err(error) => return Err(error),
        }
        Ok(None)
    }
}

fn operation(
    queue: &QueueInfo,
    partition: PartitionId,
    wanted: &Wanted,
    replay_only: bool,
) -> Operation {
    let visibility_seconds = wanted.visibility_seconds(queue);
    Operation::Receive(proto::Receive {
        partition: Some(partition.into()),
        version: queue.version,
        messages_max: wanted.messages_max,
        visibility_timeout_ms: u64::from(visibility_seconds) * 1000,
        attempt_hash: wanted.attempt_hash.clone(),
        replay_only,
    })
}

/// Only a short poll hears of the limit of messages in flight.
fn at_limit<T>(
    result: Result<Option<T>, ServiceError>,
    short: bool,
) -> Result<Option<T>, ServiceError> {
    match result {
        Err(ServiceError::OverLimit) if !short => Ok(None),
        result => result,
    }
}
