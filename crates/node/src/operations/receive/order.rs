//! Chooses the order in which a poll tries the partitions of a queue.
//!
//! A partition's *wait* is the lower of two bounds: the time since it last had nothing to deliver, and
//! the age of the last new message that was received there. The age of its oldest message would not
//! do, because a single delayed or stuck message would attract every poll.

use std::cmp::Reverse;
use std::time::Duration;

use squorum_queue::PartitionStatus;
use squorum_types::PartitionId;
use squorum_types::service::QueueInfo;

use crate::operations::Gateway;
use crate::routing;
use crate::shards::ShardHandle;

/// Returns how much longer another partition must have waited to be preferred to a local one.
///
/// The margin is 250 ms for up to three leaders, and 125 ms more for each additional one.
///
/// A node renews its estimate of a remote backlog with one receive in this interval. The interval grows
/// with the number of leaders, so that these receives do not crowd out the local ones.
fn local_preference(leader_count: usize) -> Duration {
    let other_leaders = leader_count.saturating_sub(1).max(2);
    Duration::from_millis(125 * other_leaders as u64)
}

/// The order in which one poll tries the partitions of a queue.
#[derive(Clone, Debug, Default, PartialEq)]
pub(super) struct PollOrder {
    pub(super) partitions: Vec<PartitionId>,
    /// A partition that appears to be empty, but whose leader the poll should query first.
    pub(super) to_verify: Option<PartitionId>,
}

impl PollOrder {
    /// Appends the partitions that the queue has gained. `all` lists every partition by index.
    pub(super) fn extend(&mut self, all: impl Iterator<Item = PartitionId>) {
        let known = self.partitions.len();
        self.partitions.extend(all.skip(known));
    }
}

/// The cost of reaching a partition's leader from this node. Variants are ordered from best to
/// worst.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(in crate::operations) enum Distance {
    /// This node is the leader of the shard.
    Local,
    /// Another node is the leader of the shard.
    Remote,
    /// A request would probably have to wait for an election.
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
/// `wait` is the time for which the partition's next message has waited. In a fair poll, neither it
/// nor the distance counts, so that the rotation decides.
fn sort_key(
    availability: Availability,
    distance: Distance,
    wait: Duration,
    local_preference: Duration,
    fair: bool,
) -> impl Ord {
    let is_preferred = distance == Distance::Local && !fair;
    // Rank an empty local partition as if it had messages. Trying such a partition costs only a
    // lookup in the local readiness index, so it does not delay the other partitions.
    let rank = match availability {
        Availability::Nothing if is_preferred => Availability::Messages,
        availability => availability,
    };
    let urgency = match distance {
        _ if fair => Duration::ZERO,
        Distance::Local => wait.saturating_add(local_preference),
        Distance::Remote | Distance::Leaderless => wait,
    };
    let is_leaderless = distance == Distance::Leaderless;
    (
        rank,
        Reverse(urgency),
        !is_preferred,
        availability,
        is_leaderless,
    )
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
    /// Takes the queue's next turn, and returns the order in which a poll should try its partitions.
    ///
    /// Partitions with messages come before empty ones, and those that only have messages from noisy
    /// tenants come in between. Among equals, the longest wait comes first, except in a fair poll.
    /// Ties are broken in rotation, starting with the partition whose turn it is.
    pub(super) fn poll_order(&self, queue: &QueueInfo) -> PollOrder {
        let turns = &self.turns;
        let turn = turns.take(queue.id, queue.partition_count, &*self.node.entropy);
        let mut partitions: Vec<_> = self.rotated(queue, turn.partition.into()).collect();
        let members = self.node.membership.get();
        let preference = local_preference(members.active().take(partitions.len()).count());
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
                        // A poll that finds messages elsewhere would never notice a wrong index.
                        let shard = self.shard_of(queue, *partition);
                        let is_doubtful =
                            shard.is_ok_and(|it| it.mirror_may_undercount(*partition));
                        to_verify = (turn.verifies_empty || is_doubtful).then_some(*partition);
                    }
                    _ => {}
                }
            }
            let wait = match (availability, self.shard_of(queue, *partition)) {
                (Availability::Nothing, _) | (_, Err(_)) => Duration::ZERO,
                (_, Ok(shard)) => shard.readiness(*partition).wait_time(*partition),
            };
            sort_key(availability, distance, wait, preference, turn.is_fair)
        });
        PollOrder {
            partitions,
            to_verify,
        }
    }

    fn availability(&self, queue: &QueueInfo, partition: PartitionId) -> Availability {
        // The readiness indexes are not updated in standby, so any partition may have messages.
        if self.node.disks.standby.is_on() {
            return Availability::Messages;
        }
        let shard = self.shard_of(queue, partition);
        let status = shard.map(|shard| shard.status(partition));
        Availability::from_status(&status.unwrap_or_default())
    }

    pub(in crate::operations) fn distance(
        &self,
        queue: &QueueInfo,
        partition: PartitionId,
    ) -> Distance {
        self.shard_of(queue, partition)
            .map_or(Distance::Leaderless, distance)
    }

    pub(in crate::operations) fn rotated(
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
            sort_key(
                *availability,
                *distance,
                Duration::ZERO,
                local_preference(3),
                fair,
            )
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
        let key = |distance, wait| sort_key(Messages, distance, wait, local_preference(3), true);
        assert!(key(Local, Duration::ZERO) == key(Remote, Duration::MAX));
    }

    #[test]
    fn a_remote_partition_comes_first_once_it_has_waited_much_longer() {
        let key = |it, distance, ms| {
            sort_key(
                it,
                distance,
                Duration::from_millis(ms),
                local_preference(3),
                false,
            )
        };
        assert!(key(Messages, Local, 1_000) < key(Messages, Remote, 1_250));
        assert!(key(Messages, Remote, 1_251) < key(Messages, Local, 1_000));
        assert!(key(Messages, Local, 0) < key(NoisyOnly, Remote, 60_000));
    }

    #[test]
    fn the_preference_for_local_partitions_grows_with_the_number_of_leaders() {
        let milliseconds = [1, 3, 5, 9].map(|count| local_preference(count).as_millis());
        assert_eq!(milliseconds, [250, 250, 500, 1_000]);
    }
}
