//! Chooses the order in which sends and receives try the partitions of a queue.

use std::sync::atomic::Ordering;

use squorum_queue::PartitionStatus;
use squorum_types::PartitionId;
use squorum_types::service::QueueInfo;

use crate::operations::Gateway;
use crate::routing;
use crate::shards::ShardHandle;

/// The order in which one poll tries the partitions of a queue.
pub(super) struct PollOrder {
    pub(super) partitions: Vec<PartitionId>,
    /// A partition that appears to be empty, but whose leader the poll should query first.
    pub(super) to_verify: Option<PartitionId>,
}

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
///
/// In a fair poll, local and remote partitions must have equal keys, so that the rotation decides.
fn sort_key(availability: Availability, distance: Distance, fair: bool) -> impl Ord {
    let is_preferred = distance == Distance::Local && !fair;
    // Rank an empty local partition as if it had messages. Trying such a partition costs only a
    // lookup in the local readiness index, so it does not delay the other partitions.
    let rank = match availability {
        Availability::Nothing if is_preferred => Availability::Messages,
        availability => availability,
    };
    let is_leaderless = distance == Distance::Leaderless;
    (rank, !is_preferred, availability, is_leaderless)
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

impl Gateway {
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

    /// Takes the queue's next turn, and returns the order in which a poll should try its partitions.
    ///
    /// Partitions with messages come before empty ones, and those that only have messages from noisy
    /// tenants come in between. Local partitions come before remote ones, except in a fair poll. Ties
    /// are broken in rotation, starting with the partition whose turn it is.
    pub(super) fn poll_order(&self, queue: &QueueInfo) -> PollOrder {
        let turns = &self.dispatch.turns;
        let turn = turns.take(queue.id, queue.partition_count, &*self.entropy);
        let mut partitions: Vec<_> = self.rotated(queue, turn.partition.into()).collect();
        let mut to_verify = None;
        partitions.sort_by_cached_key(|partition| {
            let mut availability = self.availability(queue, *partition);
            let distance = self.distance(queue, *partition);
            if turn.is_fair && partition.index == turn.partition {
                match (availability, distance) {
                    (Availability::NoisyOnly, _) if turn.admits_noisy => {
                        availability = Availability::Messages;
                    }
                    (Availability::Nothing, Distance::Remote) => {
                        let shard = self.shard_of(queue, *partition);
                        let is_doubtful =
                            shard.is_ok_and(|it| it.mirror_may_undercount(*partition));
                        to_verify = (turn.verifies_empty || is_doubtful).then_some(*partition);
                    }
                    _ => {}
                }
            }
            sort_key(availability, distance, turn.is_fair)
        });
        PollOrder {
            partitions,
            to_verify,
        }
    }

    fn availability(&self, queue: &QueueInfo, partition: PartitionId) -> Availability {
        // The readiness indexes are not updated in standby, so any partition may have messages.
        if self.disks.standby.is_on() {
            return Availability::Messages;
        }
        let shard = self.shard_of(queue, partition);
        let status = shard.map(|shard| shard.status(partition));
        Availability::from_status(&status.unwrap_or_default())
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
    ) -> impl Iterator<Item = PartitionId> + use<> {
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
    fn a_fair_poll_prefers_partitions_with_messages_wherever_they_are_led() {
        // The order before sorting stands for the rotation, and has the remote partitions first.
        let expected = [
            (Remote, Messages),
            (Local, Messages),
            (Leaderless, Messages),
            (Remote, NoisyOnly),
            (Local, NoisyOnly),
            (Leaderless, NoisyOnly),
            (Remote, Nothing),
            (Local, Nothing),
            (Leaderless, Nothing),
        ];
        assert_eq!(poll_order(true), expected);
        assert!(sort_key(Messages, Local, true) == sort_key(Messages, Remote, true));
    }
}
