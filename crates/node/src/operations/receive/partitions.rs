//! Tries to receive from the partitions of a queue, without waiting for new messages.
//!
//! Each partition is checked either in the local readiness index or by querying its leader.

use std::sync::Arc;
use std::time::Duration;

use futures::future::join_all;
use squorum_proto::queue as proto;
use squorum_proto::queue::command::Operation;
use squorum_types::PartitionId;
use squorum_types::service::{Delivery, QueueInfo, ServiceError};
use tokio::time::{Instant, timeout_at};

use super::ReceiveParams;
use super::delivery::ARRIVAL_TIMEOUT;
use super::encrypted::ONLY_STUBS;
use crate::error::unavailable;
use crate::operations::Gateway;
use crate::replicas::ReceivePermit;
use crate::requests::{CommandResult, OperationError, RequestOptions};
use crate::shards::Replica;
use crate::shards::RouteError;

/// Maximum time to wait for the local replica to catch up after the leader reports an empty
/// partition. Giving up is harmless, because at worst it causes an extra query to the leader.
const CATCH_UP_TIMEOUT: Duration = Duration::from_millis(100);
const CATCH_UP_PAUSE: Duration = Duration::from_millis(1);
/// Maximum time to wait for the leader of a partition that appears to be empty. A hung leader must
/// not hold up a poll that could be served by another partition.
const VERIFY_TIMEOUT: Duration = Duration::from_millis(500);
/// From this round trip on, an additional request to each leader is cheaper than asking them in turn.
const DISTANCE_MIN: Duration = Duration::from_millis(3);

impl Gateway {
    /// Tries each partition in order, and returns the first delivery.
    ///
    /// A partition is skipped if its leader is unreachable, and the call fails only if no leader
    /// can be reached. Partitions that have no leader are tried last. These may still contain
    /// messages, so if all other partitions are empty and `wait_for_leader` is set, the call waits
    /// for an election.
    pub(super) async fn try_partitions(
        &self,
        queue: &Arc<QueueInfo>,
        partitions: &[PartitionId],
        params: &ReceiveParams,
        wait_for_leader: bool,
    ) -> Result<Option<Delivery>, ServiceError> {
        let empty = match self.are_distant_and_seem_empty(queue, partitions) {
            true => Box::pin(self.find_empty(queue, partitions)).await,
            false => Vec::new(),
        };
        self.try_unless_empty(queue, partitions, &empty, params, wait_for_leader)
            .await
    }

    /// Like [`try_partitions`](Self::try_partitions), but skips those whose leaders have just reported
    /// them as `empty`.
    pub(super) async fn try_unless_empty(
        &self,
        queue: &Arc<QueueInfo>,
        partitions: &[PartitionId],
        empty: &[PartitionId],
        params: &ReceiveParams,
        wait_for_leader: bool,
    ) -> Result<Option<Delivery>, ServiceError> {
        let Some(params) = &self.apply_in_flight_limit(queue, params)? else {
            return Ok(None);
        };
        let mut tally = Tally::default();
        let (mut leaderless, mut unavailable_shard) = (Vec::new(), false);
        for partition in partitions {
            let shard = self.shard_of(queue, *partition)?;
            if empty.contains(partition) {
                tally.any_empty = true;
                continue;
            }
            if !shard.is_available() {
                unavailable_shard = true;
                continue;
            }
            if !shard.has_leader() {
                leaderless.push(*partition);
                continue;
            }
            let result = self.try_partition(queue, *partition, params).await;
            if let Some(delivery) = tally.record(result)? {
                return Ok(Some(delivery));
            }
        }
        for partition in leaderless {
            if tally.failure.is_some() || (tally.any_empty && !wait_for_leader) {
                break;
            }
            let result = self.receive_via_leader(queue, partition, params).await;
            if let Some(delivery) = tally.record(result)? {
                return Ok(Some(delivery));
            }
        }
        let no_majority = || unavailable(RouteError::ShardUnavailable.reason());
        match tally
            .failure
            .or_else(|| unavailable_shard.then(no_majority))
        {
            Some(error) if !tally.any_empty => Err(error),
            _ => Ok(None),
        }
    }

    /// Returns `true` if trying the partitions in turn would probably take several long round trips
    /// and find nothing.
    pub(super) fn are_distant_and_seem_empty(
        &self,
        queue: &QueueInfo,
        partitions: &[PartitionId],
    ) -> bool {
        let shards = || {
            let partitions = partitions.iter();
            partitions.filter_map(|it| Some((*it, self.shard_of(queue, *it).ok()?)))
        };
        let is_distant =
            || (self.cluster.view.fitness()).is_some_and(|it| it.distance >= DISTANCE_MIN);
        partitions.len() > 1
            && is_distant()
            && shards().all(|(partition, shard)| shard.status(partition).deliverable == 0)
            && shards().any(|(_, shard)| !shard.can_serve_locally())
    }

    /// Asks all leaders at once, and returns the partitions that have no visible messages. Concurrent
    /// receives would also take one round trip, but could take more messages than the client wants.
    pub(super) async fn find_empty(
        &self,
        queue: &QueueInfo,
        partitions: &[PartitionId],
    ) -> Vec<PartitionId> {
        let deadline = Instant::now() + self.time_limits().poll();
        let has_leader = |partition: &&PartitionId| {
            let shard = self.shard_of(queue, **partition);
            shard.is_ok_and(|it| it.is_available() && it.has_leader())
        };
        let counts = partitions
            .iter()
            .filter(has_leader)
            .map(|partition| async move {
                let counts = timeout_at(deadline, self.count(*partition, deadline)).await;
                (counts.ok()?.ok()?.visible == 0).then_some(*partition)
            });
        join_all(counts).await.into_iter().flatten().collect()
    }

    /// Receives from a partition that appears to be empty, in case the local index or mirror is
    /// wrong. Other polls never reach such a partition while another one has a backlog.
    pub(super) async fn verify_empty(
        &self,
        queue: &Arc<QueueInfo>,
        partition: PartitionId,
        params: &ReceiveParams,
    ) -> Result<Option<Delivery>, ServiceError> {
        let partitions = [partition];
        let query = self.try_partitions(queue, &partitions, params, false);
        match tokio::time::timeout(self.time_limits().scale(VERIFY_TIMEOUT), query).await {
            Ok(Err(ServiceError::Unavailable { .. })) | Err(_) => Ok(None),
            Ok(result) => result,
        }
    }

    /// Receives from a partition if its leader has messages available.
    pub(super) async fn try_partition(
        &self,
        queue: &Arc<QueueInfo>,
        partition: PartitionId,
        params: &ReceiveParams,
    ) -> Result<Option<Delivery>, ServiceError> {
        if self.shard_of(queue, partition)?.can_serve_locally() {
            self.try_local_index(queue, partition, params).await
        } else {
            self.receive_via_leader(queue, partition, params).await
        }
    }

    /// Receives from a partition if the local readiness index indicates that messages are
    /// available.
    pub(super) async fn try_local_index(
        &self,
        queue: &Arc<QueueInfo>,
        partition: PartitionId,
        params: &ReceiveParams,
    ) -> Result<Option<Delivery>, ServiceError> {
        match self.shard_of(queue, partition)?.try_acquire(partition) {
            Some(permit) => self.receive_with_permit(queue, permit, params).await,
            None => Ok(None),
        }
    }

    /// Receives from a partition for which the local readiness index has issued a permit.
    ///
    /// If this node is a follower, its index may be out of date. In that case the leader checks its
    /// own index before it proposes the receive.
    pub(super) async fn receive_with_permit(
        &self,
        queue: &Arc<QueueInfo>,
        permit: ReceivePermit,
        params: &ReceiveParams,
    ) -> Result<Option<Delivery>, ServiceError> {
        let Some(params) = &self.apply_in_flight_limit(queue, params)? else {
            return Ok(None);
        };
        let partition = permit.partition;
        if self.shard_of(queue, partition)?.can_serve_locally() {
            let received = self.receive_from(queue, partition, params, false).await;
            ignore_limit_if_long_poll(received, params.is_short_poll)
        } else {
            self.receive_via_leader(queue, partition, params).await
        }
    }

    /// Sends a receive to the partition's leader. The leader writes it to the log only if the
    /// partition has messages available.
    async fn receive_via_leader(
        &self,
        queue: &Arc<QueueInfo>,
        partition: PartitionId,
        params: &ReceiveParams,
    ) -> Result<Option<Delivery>, ServiceError> {
        let build = |queue: &QueueInfo| operation(queue, partition, params, false);
        let terms = RequestOptions {
            admission: None,
            fresh: Some(partition),
        };
        let shard = self.shard_of(queue, partition)?;
        shard.readiness(partition).record_attempt(partition);
        match self.execute(queue, partition, terms, build).await {
            Ok((applied, _)) => {
                shard.record_receive(partition, applied.messages.len());
                self.finish_receive(queue, partition, params, applied).await
            }
            Err(OperationError::NoMessages { log_index }) => {
                shard.record_receive(partition, 0);
                if let Some(replica) = shard.current_replica()
                    && !self.disks.standby.is_on()
                {
                    await_applied(&replica, log_index).await;
                }
                Ok(None)
            }
            Err(error) => ignore_limit_if_long_poll(Err(error.into()), params.is_short_poll),
        }
    }

    pub(super) async fn receive_from(
        &self,
        queue: &Arc<QueueInfo>,
        partition: PartitionId,
        params: &ReceiveParams,
        replay_only: bool,
    ) -> Result<Option<Delivery>, ServiceError> {
        let build = |queue: &QueueInfo| operation(queue, partition, params, replay_only);
        let (applied, _) = self
            .execute(queue, partition, RequestOptions::default(), build)
            .await?;
        self.finish_receive(queue, partition, params, applied).await
    }

    /// Builds a delivery from the shard's result for a receive. If the receive moved messages to a
    /// dead-letter queue, this waits briefly for them to arrive.
    pub(super) async fn finish_receive(
        &self,
        queue: &Arc<QueueInfo>,
        partition: PartitionId,
        params: &ReceiveParams,
        applied: CommandResult,
    ) -> Result<Option<Delivery>, ServiceError> {
        let moved = applied.moved;
        let delivery = self.delivery(queue, partition, params, applied).await?;
        if let Some(delivery) = delivery.as_ref().filter(|_| queue.partition_count > 1) {
            let readiness = self.shard_of(queue, partition)?.readiness(partition);
            readiness.record_age(partition, self.age_of(delivery));
        }
        if moved {
            let total_max = self.time_limits().scale(ARRIVAL_TIMEOUT);
            let wait = self.await_dead_letters(queue, partition);
            Box::pin(params.arrival_waits.spend(total_max, wait)).await;
        }
        Ok(delivery)
    }

    /// Returns the age of the last message that is delivered for the first time, or zero if there is
    /// none. The age of any other message says nothing about the backlog.
    pub(super) fn age_of(&self, delivery: &Delivery) -> Duration {
        let last = delivery.messages.iter().rfind(|it| it.receive_count == 1);
        let age_ms = last.map_or(0, |it| self.groups.meta.wall().ms_since(it.sent_at));
        Duration::from_millis(age_ms)
    }
}

/// Waits briefly for the local replica to apply `log_index`, so that its readiness index agrees
/// with the leader's.
async fn await_applied(replica: &Replica, log_index: u64) {
    let deadline = Instant::now() + CATCH_UP_TIMEOUT;
    while replica.group.applied_index() < Some(log_index) && Instant::now() < deadline {
        tokio::time::sleep(CATCH_UP_PAUSE).await;
    }
}

/// The combined results of the partitions that have been tried so far.
#[derive(Default)]
struct Tally {
    /// Whether at least one partition has reported that it is empty.
    any_empty: bool,
    failure: Option<ServiceError>,
}

impl Tally {
    /// Records the result of trying one partition.
    ///
    /// If the result is a delivery or an error, it is returned so that the caller can stop early.
    /// However, an error that only means that the partition is unavailable is not returned, because
    /// the caller should go on to the next partition. If the shard still commits the receive, the
    /// session undoes it.
    fn record(
        &mut self,
        result: Result<Option<Delivery>, ServiceError>,
    ) -> Result<Option<Delivery>, ServiceError> {
        match result {
            Ok(Some(delivery)) => return Ok(Some(delivery)),
            Ok(None) => self.any_empty = true,
            Err(error @ ServiceError::Unavailable { .. }) if error != ONLY_STUBS => {
                self.failure = Some(error)
            }
            Err(error) => return Err(error),
        }
        Ok(None)
    }
}

fn operation(
    queue: &QueueInfo,
    partition: PartitionId,
    params: &ReceiveParams,
    replay_only: bool,
) -> Operation {
    Operation::Receive(proto::Receive {
        partition: Some(partition.into()),
        replay_only,
        ..params.command(queue)
    })
}

/// If a long poll hits the in-flight limit, returns an empty result instead of the error. Only
/// short polls report that error to the client.
fn ignore_limit_if_long_poll<T>(
    result: Result<Option<T>, ServiceError>,
    is_short_poll: bool,
) -> Result<Option<T>, ServiceError> {
    match result {
        Err(ServiceError::OverLimit) if !is_short_poll => Ok(None),
        result => result,
    }
}
