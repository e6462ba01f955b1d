//! Averages a node's cost, and compares it with the costs of other nodes.

use std::collections::{BTreeMap, VecDeque};
use std::time::Duration;

use squorum_meta::ClusterMembership;
use squorum_types::{GroupId, NodeId};

use crate::fitness::Cost;

/// Number of samples that make up the cost. They cover two seconds.
pub(super) const SAMPLES: usize = 10;

/// Number of the worst samples that are ignored, so that one short stall does not impair a node.
const IGNORED: usize = 2;

/// The most recent samples of the cost.
#[derive(Debug, Default)]
pub(super) struct Window(VecDeque<Cost>);

impl Window {
    pub(super) fn push(&mut self, sample: Cost) {
        if self.0.len() == SAMPLES {
            self.0.pop_front();
        }
        self.0.push_back(sample);
    }

    /// Returns `None` until the window is full.
    pub(super) fn average(&self) -> Option<Cost> {
        let mut samples = Vec::from_iter(self.0.iter().copied());
        samples.sort_by_key(|sample| sample.total());
        let kept = &samples.get(..SAMPLES)?[..SAMPLES - IGNORED];
        let mean = |part: fn(&Cost) -> Duration| {
            kept.iter().map(part).sum::<Duration>() / kept.len() as u32
        };
        Some(Cost {
            round_trip: mean(|it| it.round_trip),
            sync: mean(|it| it.sync),
            pause: mean(|it| it.pause),
        })
    }

    pub(super) fn shortest_round_trip(&self) -> Duration {
        // A pause was subtracted from the round trip of its sample, and may have hidden it.
        let round_trips = self.0.iter().map(|it| it.round_trip + it.pause);
        round_trips.min().unwrap_or_default()
    }
}

/// Returns the highest median cost among the metadata group and the shards of `node`, or `None` if no
/// majority of the metadata group reports one. An idle node never waits for its disk, so a busy node
/// must also be compared with the nodes that share its load.
pub(super) fn highest_median(
    membership: &ClusterMembership,
    node: NodeId,
    costs: &BTreeMap<NodeId, Duration>,
) -> Option<Duration> {
    let of_group = |group| {
        let voters = membership.voters(group);
        median(
            voters.len(),
            voters.iter().filter_map(|it| costs.get(it).copied()),
        )
    };
    let groups = membership.placement.iter();
    let own = groups.filter(|(_, placed)| placed.replicas.contains(&node));
    let medians = own.filter_map(|(group, _)| of_group(group));
    Some(medians.fold(of_group(GroupId::META)?, Duration::max))
}

/// Returns the cost that a majority of the voters does not exceed, or `None` if fewer than a
/// majority report one.
fn median(voters: usize, costs: impl Iterator<Item = Duration>) -> Option<Duration> {
    let mut costs = Vec::from_iter(costs);
    costs.sort_unstable();
    costs.get(voters / 2).copied()
}

#[cfg(test)]
mod tests {
    use squorum_meta::{Member, Placement, ReplicationFactor};

    use super::*;

    fn average_ms(sync_ms: &[u64]) -> Option<u128> {
        let mut window = Window::default();
        for sync in sync_ms.iter().copied().map(Duration::from_millis) {
            window.push(Cost {
                sync,
                ..Cost::default()
            });
        }
        window.average().map(|cost| cost.total().as_millis())
    }

    #[test]
    fn a_short_stall_barely_counts_and_a_lasting_delay_counts_in_full() {
        assert_eq!(average_ms(&[400; SAMPLES - 1]), None);
        assert_eq!(average_ms(&[400; SAMPLES]), Some(400));
        assert_eq!(average_ms(&[0, 0, 0, 200, 400, 600, 0, 0, 0, 0]), Some(25));
    }

    #[test]
    fn voters_without_a_cost_count_as_the_slowest() {
        let median_ms = |voters, costs: &[u64]| {
            let costs = costs.iter().copied().map(Duration::from_millis);
            median(voters, costs).map(|it| it.as_millis())
        };
        assert_eq!(median_ms(3, &[200, 1, 2]), Some(2));
        assert_eq!(median_ms(3, &[200, 1]), Some(200));
        assert_eq!(median_ms(4, &[200, 1, 2, 300]), Some(200));
        assert_eq!(median_ms(3, &[200]), None);
    }

    #[test]
    fn a_busy_node_is_compared_with_the_voters_of_its_own_shards() {
        let nodes = |ids: [u64; 3]| ids.map(NodeId).into();
        let mut placement = Placement::everywhere(ReplicationFactor::Three, &nodes([1, 2, 3]), 1);
        placement.groups[1].replicas = nodes([3, 4, 5]);
        let members = (1..=5).map(|it| Member::active(NodeId(it), String::new()));
        let membership = ClusterMembership {
            members: members.collect(),
            placement,
            ..ClusterMembership::default()
        };
        let costs = [(1, 2), (2, 3), (3, 70), (4, 80), (5, 90)];
        let costs = costs.map(|(node, ms)| (NodeId(node), Duration::from_millis(ms)));
        let median_ms = |node| {
            highest_median(&membership, NodeId(node), &costs.into()).map(|it| it.as_millis())
        };
        assert_eq!([1, 3, 5].map(median_ms), [Some(3), Some(80), Some(80)]);
    }
}
