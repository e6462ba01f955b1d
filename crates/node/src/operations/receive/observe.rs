//! Tells the planner of a receive what this node knows about the queue's partitions.

use std::time::Duration;

use squorum_types::PartitionId;
use squorum_types::service::QueueInfo;
use tokio::time::Instant;

use super::Receive;
use super::plan::Observations;
use crate::operations::Gateway;
use crate::routing;
use crate::shards::ShardHandle;

/// From this round trip on, an additional request to each leader is cheaper than asking them in turn.
const DISTANCE_MIN: Duration = Duration::from_millis(3);

impl Gateway {
    /// Returns how many more messages the queue may have in flight.
    ///
    /// A leader enforces the limit exactly, but counts only its own partition. This total comes from
    /// the local indexes, which can lag, so concurrent receives may exceed the limit slightly.
    pub(in crate::operations) fn in_flight_capacity(&self, queue: &QueueInfo) -> u64 {
        let counts = routing::partitions(queue).filter_map(|partition| {
            let shard = self.shard_of(queue, partition).ok()?;
            let count = shard.status(partition).in_flight;
            // The count of a shard that has lost its majority never goes down.
            (count > 0 && shard.is_available()).then_some(count)
        });
        self.limits.in_flight_max.saturating_sub(counts.sum())
    }
}

impl Receive<'_> {
    fn shard(&self, partition: PartitionId) -> Option<&ShardHandle> {
        self.gateway.shard_of(&self.queue, partition).ok()
    }
}

impl Observations for Receive<'_> {
    fn now(&self) -> Instant {
        Instant::now()
    }

    fn request_deadline(&self) -> Instant {
        self.gateway.request_deadline()
    }

    fn must_end(&self) -> bool {
        self.gateway.is_draining() || self.interrupt.is_raised()
    }

    fn is_standby(&self) -> bool {
        self.gateway.node.disks.standby.is_on()
    }

    fn trusts_indexes(&self) -> bool {
        self.gateway.readiness_trust.is_trusted(Instant::now())
    }

    fn is_distant(&self) -> bool {
        let fitness = self.gateway.node.view.fitness();
        fitness.is_some_and(|fitness| fitness.distance >= DISTANCE_MIN)
    }

    fn in_flight_capacity(&self) -> u32 {
        if self.queue.partition_count <= 1 {
            return u32::MAX;
        }
        u32::try_from(self.gateway.in_flight_capacity(&self.queue)).unwrap_or(u32::MAX)
    }

    fn partitions(&self) -> impl Iterator<Item = PartitionId> {
        routing::partitions(&self.queue)
    }

    fn deliverable(&self, partition: PartitionId) -> u64 {
        (self.shard(partition)).map_or(0, |shard| shard.status(partition).deliverable)
    }

    fn is_available(&self, partition: PartitionId) -> bool {
        (self.shard(partition)).is_some_and(|shard| shard.is_available())
    }

    fn has_leader(&self, partition: PartitionId) -> bool {
        (self.shard(partition)).is_some_and(|shard| shard.has_leader())
    }

    fn is_led_locally(&self, partition: PartitionId) -> bool {
        (self.shard(partition)).is_some_and(|shard| shard.can_serve_locally())
    }

    fn is_dormant(&self, partition: PartitionId) -> bool {
        !self.queue.attributes.is_fifo()
            && partition.index >= self.queue.active_partitions()
            && self.shard(partition).is_some_and(|shard| {
                shard.current_replica().is_none() && shard.status(partition).deliverable == 0
            })
    }
}
