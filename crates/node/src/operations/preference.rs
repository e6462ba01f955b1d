//! Chooses the order in which sends and receives try the partitions of a queue.

use std::sync::atomic::Ordering;

use squorum_queue::PartitionStatus;
use squorum_store::Store;
use squorum_types::PartitionId;
use squorum_types::service::QueueInfo;

use crate::operations::Gateway;
use crate::proposals::ShardHandle;
use crate::routing;

/// One in every `FAIR_POLL_INTERVAL` polls does not prefer local partitions. Otherwise a partition
/// would starve if no consumers were connected to its leader.
const FAIR_TURN: u64 = 4;

/// The cost of reaching a partition's leader from this node. Variants are ordered from best to
/// worst.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
enum Distance {
    /// This node is the leader of the shard.
    Here,
    /// Another node is the leader of the shard.
    OneHop,
    /// The shard has no known leader.
    Leaderless,
}

/// The messages that a partition has available for delivery. Variants are ordered from best to
/// worst.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
enum Offer {
    Messages,
    /// Only noisy tenants have messages. Messages from quiet tenants are delivered first, even if
    /// they are in a remote partition.
    NoisyOnly,
    Nothing,
}

impl Offer {
    fn of(status: &PartitionStatus) -> Offer {
        match status.deliverable {
            0 => Offer::Nothing,
            _ if status.noisy_only => Offer::NoisyOnly,
            _ => Offer::Messages,
        }
    }
}

/// Returns the sort key of a partition. A poll tries partitions in ascending order of this key.
fn lateness(offer: Offer, distance: Distance, fair: bool) -> impl Ord {
    let remote = distance > Distance::Here;
    // Checking the local readiness index is nearly free, so an empty local partition can be tried
    // early without delaying the others.
    let hop = match offer {
        Offer::Nothing if !remote && !fair => Offer::Messages,
        offer => offer,
    };
    (hop, remote && !fair, offer, remote, distance)
}

fn distance(shard: &ShardHandle) -> Distance {
    let leadership = shard.group.leadership();
    match leadership.leader {
        Some(leader) if leader == shard.group.node() && leadership.ready_to_serve => Distance::Here,
        Some(_) => Distance::OneHop,
        None => Distance::Leaderless,
    }
}

impl<S: Store> Gateway<S> {
    /// Chooses the partition of a standard queue that receives the messages of one request.
    ///
    /// All gateways prefer the first partition, so that their sends are batched into large log
    /// entries. A gateway moves on to the next partition when it already has many sends pending for
    /// the previous one. If all partitions are busy, it rotates among the nearest ones.
    pub(super) fn partition_for_send(&self, queue: &QueueInfo) -> PartitionId {
        let has_room = |partition: &PartitionId| {
            self.shard_of(*partition)
                .is_ok_and(|shard| distance(shard) < Distance::Leaderless && shard.sends.has_room())
        };
        if let Some(partition) = routing::partitions(queue).find(has_room) {
            return partition;
        }
        let partitions = self.in_turn(
            queue,
            self.dispatch.rotation.fetch_add(1, Ordering::Relaxed),
        );
        let nearest = partitions.min_by_key(|partition| self.distance(*partition));
        nearest.expect("a queue has at least one partition")
    }

    /// Returns all partitions of a queue in the order in which a poll should try them.
    ///
    /// Local partitions come before remote ones, and partitions with messages come before empty
    /// ones. Partitions that only have messages from noisy tenants come after those with other
    /// messages. Ties are broken in round-robin order.
    pub(super) fn partitions_for_receive(&self, queue: &QueueInfo) -> Vec<PartitionId> {
        let turn = self.dispatch.rotation.fetch_add(1, Ordering::Relaxed);
        let mut partitions: Vec<_> = self.in_turn(queue, turn / FAIR_TURN).collect();
        let fair = turn.is_multiple_of(FAIR_TURN);
        partitions.sort_by_cached_key(|partition| {
            let shard = self.shard_of(*partition);
            let status = shard.map(|shard| shard.readiness.status(*partition));
            let offer = Offer::of(&status.unwrap_or_default());
            lateness(offer, self.distance(*partition), fair)
        });
        partitions
    }

    fn distance(&self, partition: PartitionId) -> Distance {
        self.shard_of(partition)
            .map_or(Distance::Leaderless, distance)
    }

    fn in_turn(&self, queue: &QueueInfo, turn: u64) -> impl Iterator<Item = PartitionId> + use<S> {
        let count = u64::from(queue.partition_count.max(1));
        let start = (turn % count) as usize;
        let partitions = routing::partitions(queue);
        let first = partitions.clone().skip(start);
        first.chain(partitions.take(start))
    }
}

#[cfg(test)]
mod tests {
    use Distance::{Here, Leaderless, OneHop};
    use Offer::{Messages, NoisyOnly, Nothing};

    use super::*;

    /// Returns every combination of distance and availability, in the order in which a poll tries
    /// them.
    fn asked(fair: bool) -> Vec<(Distance, Offer)> {
        let distances = [Leaderless, OneHop, Here];
        let offers = [Nothing, NoisyOnly, Messages];
        let pairs = distances.into_iter().flat_map(|distance| {
            let pair = move |offer| (distance, offer);
            offers.into_iter().map(pair)
        });
        let mut pairs: Vec<_> = pairs.collect();
        pairs.sort_by_cached_key(|(distance, offer)| lateness(*offer, *distance, fair));
        pairs
    }

    #[test]
    fn near_ones_go_first_and_noisy_ones_behind_others() {
        let expected = [
            (Here, Messages),
            (Here, Nothing),
            (OneHop, Messages),
            (Leaderless, Messages),
            (Here, NoisyOnly),
            (OneHop, NoisyOnly),
            (Leaderless, NoisyOnly),
            (OneHop, Nothing),
            (Leaderless, Nothing),
        ];
        assert_eq!(asked(false), expected);
    }

    #[test]
    fn a_fair_turn_goes_where_messages_are() {
        let expected = [
            (Here, Messages),
            (OneHop, Messages),
            (Leaderless, Messages),
            (Here, NoisyOnly),
            (OneHop, NoisyOnly),
            (Leaderless, NoisyOnly),
            (Here, Nothing),
            (OneHop, Nothing),
            (Leaderless, Nothing),
        ];
        assert_eq!(asked(true), expected);
    }
}
