//! Tries to receive from the partitions of a queue, without waiting for new messages.
//!
//! Each partition is checked either in the local readiness index or by querying its leader.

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

/// Maximum time to wait for the local replica to catch up after an empty receive. If the replica
/// lags by more than this, the only cost is an unnecessary query to the leader.
const SEEN_TIMEOUT: Duration = Duration::from_millis(100);
const SEEN_PAUSE: Duration = Duration::from_millis(1);

impl<S: Store> Gateway<S> {
    /// Tries each partition in order, and returns the first delivery.
    ///
    /// Unreachable leaders are skipped, and the call fails only if no leader can be reached.
    /// Partitions without a leader are tried last. If the other partitions are empty and
    /// `wait_for_leader` is set, the call waits for an election, because those partitions may
    /// contain messages.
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

    /// Receives from a partition if its leader has messages available.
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

    /// Receives from a partition if the local readiness index indicates that messages are
    /// available.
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

    /// Receives using a permit from the local readiness index.
    ///
    /// The index is authoritative only on the leader. On a follower, the leader checks again before
    /// it proposes the receive.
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

    /// Submits a receive that the leader proposes only if the partition has messages available.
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

    /// Converts an applied receive into a delivery. If the receive moved messages to a dead-letter
    /// queue, this waits briefly for them to arrive.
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

/// Waits briefly for the local replica to apply `log_index`, so that its readiness index agrees
/// with the leader's.
async fn seen(shard: &ShardHandle, log_index: u64) {
    let deadline = Instant::now() + SEEN_TIMEOUT;
    while shard.group.applied_index() < Some(log_index) && Instant::now() < deadline {
        tokio::time::sleep(SEEN_PAUSE).await;
    }
}

/// The combined results of the partitions that have been tried so far.
#[derive(Default)]
struct Tally {
    /// Whether at least one partition has reported that it is empty.
    answered: bool,
    failure: Option<ServiceError>,
}

impl Tally {
    /// Records the result from one partition. Returns a delivery, or an error other than
    /// unavailability, so that the caller can stop.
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

/// Converts an in-flight limit error into an empty result for long polls. Only short polls report
/// that error to the client.
fn at_limit<T>(
    result: Result<Option<T>, ServiceError>,
    short: bool,
) -> Result<Option<T>, ServiceError> {
    match result {
        Err(ServiceError::OverLimit) if !short => Ok(None),
        result => result,
    }
}
