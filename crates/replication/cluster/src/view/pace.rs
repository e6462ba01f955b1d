//! Decides how often a node polls each of the other members.
//!
//! In a cluster of up to five members, every member is polled in every interval. A larger cluster
//! polls in *rounds* of two intervals, and its total number of polls grows linearly with its size:
//!
//! 1. The voters of the metadata group poll all members, and are polled by all members, in every
//!    round.
//! 2. The *neighbors* of a node are the members that share a shard with it. They share a fixed number
//!    of polls per round.
//! 3. The remaining members are *distant*. They are polled in turn, one per interval.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use squorum_meta::ClusterMembership;
use squorum_types::{GroupId, NodeId};

/// The shortest regular time between two polls of a member.
pub(crate) const POLL_INTERVAL: Duration = Duration::from_millis(200);

pub(super) const ROUND: Duration = POLL_INTERVAL.saturating_mul(2);

/// Maximum size of a cluster in which every member is polled constantly.
const SMALL_CLUSTER_MAX: usize = 5;

/// Maximum number of neighbors that are polled per round.
const NEIGHBORS_PER_ROUND: u32 = 8;

/// Minimum number of intervals between two polls of a distant member. Each opens a connection.
const DISTANT_INTERVALS_MIN: u32 = 10;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Pace {
    /// The member is polled in every interval.
    Constant,
    /// The member or this node is a voter. The member is polled once in the given time, and only its
    /// own responses show that it is alive.
    Direct(Duration),
    /// The member is a neighbor, and is polled once in the given time.
    Neighbor(Duration),
    /// The member is polled in one out of `count` intervals, namely the one at `position`.
    Distant { position: u32, count: u32 },
}

impl Pace {
    /// Returns `true` if the voters' reports keep the member alive between polls.
    pub(super) fn is_relayed(self) -> bool {
        matches!(self, Pace::Neighbor(_) | Pace::Distant { .. })
    }

    /// Returns the time of the poll that follows the one at `last`. Both times are measured from
    /// the same fixed point.
    pub(crate) fn next_poll(self, last: Duration) -> Duration {
        match self {
            Pace::Constant => last + POLL_INTERVAL,
            // Polls that are due together share one wakeup.
            Pace::Direct(period) | Pace::Neighbor(period) => {
                let periods = (last.as_millis() / period.as_millis()) as u64 + 1;
                Duration::from_millis(periods * period.as_millis() as u64)
            }
            Pace::Distant { position, count } => {
                let next = (last.as_millis() / POLL_INTERVAL.as_millis()) as u64 + 1;
                let (position, count) = (u64::from(position), u64::from(count));
                let turn = next + (position + count - next % count) % count;
                Duration::from_millis(turn * POLL_INTERVAL.as_millis() as u64)
            }
        }
    }
}

/// Returns the pace of each member that `own` does not need to poll constantly.
pub(super) fn paces(own: NodeId, membership: &ClusterMembership) -> BTreeMap<NodeId, Pace> {
    let placement = &membership.placement;
    if membership.members.len() <= SMALL_CLUSTER_MAX {
        return BTreeMap::new();
    }
    // Include the nodes that are about to become voters, so that their reports are complete by then.
    let meta = placement.group(GroupId::META);
    let is_voter = |node: &NodeId| meta.is_none_or(|meta| meta.holders.contains(node));
    let shards = placement.shards().map(|(_, shard)| &shard.holders);
    let sharing: BTreeSet<_> = shards.filter(|it| it.contains(&own)).flatten().collect();
    let others = membership.members.iter().map(|member| member.node);
    let others = others.filter(|node| *node != own);
    let (direct, others): (Vec<_>, Vec<_>) =
        others.partition(|node| is_voter(&own) || is_voter(node));
    let (neighbors, distant): (Vec<_>, Vec<_>) =
        others.into_iter().partition(|node| sharing.contains(node));

    let neighbor = Pace::Neighbor(ROUND * (neighbors.len() as u32).div_ceil(NEIGHBORS_PER_ROUND));
    let count = (distant.len() as u32).max(DISTANT_INTERVALS_MIN);
    let distant = distant.into_iter().zip(0..);
    let distant = distant.map(|(node, position)| (node, Pace::Distant { position, count }));
    let neighbors = neighbors.into_iter().map(|node| (node, neighbor));
    let direct = direct.into_iter().map(|node| (node, Pace::Direct(ROUND)));
    direct.chain(neighbors).chain(distant).collect()
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::testing::{membership_of, placed};

    #[test]
    fn small_clusters_poll_every_member_constantly() {
        assert!(paces(NodeId(4), &membership_of(1..=5)).is_empty());
        assert!(paces(NodeId(4), &placed(5, &[&[1, 2, 3], &[3, 4, 5]])).is_empty());
    }

    #[test]
    fn a_voter_polls_every_member_in_every_round() {
        let paces = paces(NodeId(1), &placed(9, &[&[1, 2, 3], &[4, 5, 6]]));
        assert_eq!(
            Vec::from_iter(paces.into_values()),
            [Pace::Direct(ROUND); 8]
        );
    }

    #[test]
    fn the_number_of_polls_is_limited() {
        let wide: Vec<_> = (4..=20).collect();
        let paces = paces(NodeId(4), &placed(50, &[&[1, 2, 3], &wide]));
        assert_eq!(paces[&NodeId(3)], Pace::Direct(ROUND));
        assert_eq!(paces[&NodeId(20)], Pace::Neighbor(2 * ROUND));

        // Each of the 30 distant members gets an interval of its own.
        let last = Duration::from_millis(7_050);
        let turns = paces.range(NodeId(21)..).map(|(_, it)| it.next_poll(last));
        let expected = (36..66).map(|interval| POLL_INTERVAL * interval);
        assert_eq!(turns.collect::<BTreeSet<_>>(), expected.collect());
    }
}
