//! Chooses the order in which sends and receives try the partitions of a queue.

use std::sync::atomic::Ordering;

use squorum_queue::PartitionStatus;
use squorum_store::Store;
use squorum_types::PartitionId;
use squorum_types::service::QueueInfo;

use crate::operations::Gateway;
use crate::routing;
use crate::shards::ShardHandle;

/// Polls normally try the partitions that this node leads first. Once every `FAIR_POLL_INTERVAL`
/// polls, we ignore that preference. Otherwise a partition could starve if no consumers were
/// connected to its leader.
const FAIR_POLL_INTERVAL: u64 = 4;

/// The cost of reaching a partition's leader from this node. Variants are ordered from best to
/// worst.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
enum Distance {
    /// This node is the leader of the shard.
    Local,
    /// Another node is the leader of the shard.
    Remote,
    /// The shard has no known leader.
    Leaderless,
}

/// Describes whether a partition has messages to deliver. Variants are ordered from best to worst.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
enum Availability {
    Messages,
    /// All of the partition's available messages belong to noisy tenants. Partitions that have
    /// messages from other tenants are tried first, even if their leader is another node.
    NoisyOnly,
    Nothing,
}

impl Availability {
    fn from_status(status: &PartitionStatus) -> Availability {
        match status.deliverable {
            0 => Availability::Nothing,
            _ if status.noisy_only => Availability::NoisyOnly,
            _ => Availability::Messages,
        }
    }
}

/// Returns the sort key of a partition. A poll tries partitions in ascending order of this key.
fn sort_key(availability: Availability, distance: Distance, fair: bool) -> impl Ord {
    let remote = distance > Distance::Local;
    // Rank an empty local partition as if it had messages. Trying such a partition costs only a
    // lookup in the local readiness index, so it does not delay the other partitions.
    let rank = match availability {
        Availability::Nothing if !remote && !fair => Availability::Messages,
        availability => availability,
    };
    (rank, remote && !fair, availability, remote, distance)
}

fn distance(shard: &ShardHandle) -> Distance {
    if !shard.has_leader() {
        return Distance::Leaderless;
    }
    match shard.leadership().ready_to_serve {
        true => Distance::Local,
        false => Distance::Remote,
    }
}

impl<S: Store> Gateway<S> {
    /// Chooses the partition of a standard queue that will store a request's messages.
    ///
    /// Most queues have one active partition, so that the sends of all gateways are batched into
    /// large log entries. Among several, the gateway prefers one that it leads, which saves forwarding
    /// the message. If it leads none, or if that one has a backlog, it spreads its sends over all.
    ///
    /// If a partition has no leader or no disk space, or the gateway already has many sends pending
    /// for it, the next one is tried. If all are busy, the gateway takes turns among the nearest ones.
    pub(super) fn partition_for_send(&self, queue: &QueueInfo) -> PartitionId {
        let has_space = |partition: &PartitionId| {
            let shard = self.shard_of(queue, *partition);
            shard.is_ok_and(|shard| self.disks.has_space_for(shard.id, queue.id))
        };
        let has_capacity = |partition: &PartitionId| {
            let shard = self.shard_of(queue, *partition);
            shard.is_ok_and(|shard| shard.has_leader() && shard.sends.has_capacity())
        };
        let next_turn = || self.dispatch.rotation.fetch_add(1, Ordering::Relaxed);
        let active = usize::from(queue.active_partitions());
        let first = match active {
            1 => 0,
            // Hash the counter, because a regular pattern of requests could otherwise keep choosing
            // the same partition.
            _ => (next_turn().wrapping_mul(0x9E37_79B9_7F4A_7C15) >> 32) as usize % active,
        };
        let all = routing::partitions(queue);
        let from_first = all.clone().take(active).skip(first);
        let spread = from_first.chain(all.clone().take(first));
        let local = spread
            .clone()
            .filter(|it| active > 1 && self.leads_without_backlog(queue, *it));
        let mut preferred = local.chain(spread).chain(all.skip(active));
        if let Some(partition) = preferred.find(|it| has_capacity(it) && has_space(it)) {
            return partition;
        }
        let partitions = self.rotated(queue, next_turn());
        let nearest = partitions.min_by_key(|partition| {
            let distance = self.distance(queue, *partition);
            (
                distance == Distance::Leaderless,
                !has_space(partition),
                distance,
            )
        });
        nearest.expect("a queue has at least one partition")
    }

    fn leads_without_backlog(&self, queue: &QueueInfo, partition: PartitionId) -> bool {
        let replica = self
            .shard_of(queue, partition)
            .ok()
            .and_then(|it| it.current_replica());
        replica.is_some_and(|it| it.is_leader() && !it.has_backlog(partition))
    }

    /// Returns all partitions of a queue in the order in which a poll should try them.
    ///
    /// Local partitions come before remote ones, and partitions with messages come before empty
    /// ones. Partitions that only have messages from noisy tenants come after those with other
    /// messages. Ties are broken in round-robin order.
    pub(super) fn partitions_for_receive(&self, queue: &QueueInfo) -> Vec<PartitionId> {
        let rotation = self.dispatch.rotation.fetch_add(1, Ordering::Relaxed);
        let mut partitions: Vec<_> = self.rotated(queue, rotation / FAIR_POLL_INTERVAL).collect();
        let fair = rotation.is_multiple_of(FAIR_POLL_INTERVAL);
        partitions.sort_by_cached_key(|partition| {
            let shard = self.shard_of(queue, *partition);
            let status = shard.map(|shard| shard.status(*partition));
            let availability = Availability::from_status(&status.unwrap_or_default());
            sort_key(availability, self.distance(queue, *partition), fair)
        });
        partitions
    }

    /// Returns the partitions whose shards have a majority, or all partitions if none has. The
    /// other partitions of a queue keep working while some of its shards are unavailable.
    pub(super) fn available_partitions(&self, queue: &QueueInfo) -> Vec<PartitionId> {
        let is_available = |partition: &PartitionId| {
            (self.shard_of(queue, *partition)).is_ok_and(|shard| shard.is_available())
        };
        let available = Vec::from_iter(routing::partitions(queue).filter(is_available));
        match available.is_empty() {
            true => routing::partitions(queue).collect(),
            false => available,
        }
    }

    fn distance(&self, queue: &QueueInfo, partition: PartitionId) -> Distance {
        self.shard_of(queue, partition)
            .map_or(Distance::Leaderless, distance)
    }

    fn rotated(
        &self,
        queue: &QueueInfo,
        rotation: u64,
    ) -> impl Iterator<Item = PartitionId> + use<S> {
        let count = u64::from(queue.partition_count.max(1));
        let start = (rotation % count) as usize;
        let partitions = routing::partitions(queue);
        let first = partitions.clone().skip(start);
        first.chain(partitions.take(start))
    }
}

#[cfg(test)]
mod tests {
    use Availability::{Messages, NoisyOnly, Nothing};
    use Distance::{Leaderless, Local, Remote};

    use super::*;

    /// Returns every combination of distance and availability, in the order in which a poll tries
    /// them.
    fn poll_order(fair: bool) -> Vec<(Distance, Availability)> {
        let distances = [Leaderless, Remote, Local];
        let availabilities = [Nothing, NoisyOnly, Messages];
        let pairs = distances.into_iter().flat_map(|distance| {
            let pair = move |availability| (distance, availability);
            availabilities.into_iter().map(pair)
        });
        let mut pairs: Vec<_> = pairs.collect();
        pairs.sort_by_cached_key(|(distance, availability)| {
            sort_key(*availability, *distance, fair)
        });
        pairs
    }

    #[test]
    fn local_partitions_come_first_and_noisy_ones_later() {
        let expected = [
            (Local, Messages),
            (Local, Nothing),
            (Remote, Messages),
            (Leaderless, Messages),
            (Local, NoisyOnly),
            (Remote, NoisyOnly),
            (Leaderless, NoisyOnly),
            (Remote, Nothing),
            (Leaderless, Nothing),
        ];
        assert_eq!(poll_order(false), expected);
    }

    #[test]
    fn a_fair_poll_prefers_partitions_with_messages() {
        let expected = [
            (Local, Messages),
            (Remote, Messages),
            (Leaderless, Messages),
            (Local, NoisyOnly),
            (Remote, NoisyOnly),
            (Leaderless, NoisyOnly),
            (Local, Nothing),
            (Remote, Nothing),
            (Leaderless, Nothing),
        ];
        assert_eq!(poll_order(true), expected);
    }
}
