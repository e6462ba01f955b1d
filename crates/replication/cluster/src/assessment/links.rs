//! Finds the cut links of this node, and compares them with those of the other members.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::Duration;

use squorum_types::NodeId;
use tokio::time::Instant;

use crate::report::NodeReport;
use crate::view::majority;

/// The information from which this node derives the state of the links.
pub(super) struct Topology<'a> {
    pub(super) node: NodeId,
    /// The voters of the metadata group, which poll every member.
    pub(super) voters: &'a BTreeSet<NodeId>,
    /// The reports of the other members that are alive.
    pub(super) reports: &'a [Arc<NodeReport>],
}

impl Topology<'_> {
    /// Returns the voters that reach `member`, apart from this node and `member` itself.
    fn witnesses(&self, member: NodeId) -> usize {
        let voters = self.reports.iter();
        let voters = voters.filter(|it| it.node != member && self.voters.contains(&it.node));
        let witnesses = voters.filter(|it| it.reachable_members.contains(&member));
        witnesses.count()
    }

    fn is_reached_by_majority(&self, member: NodeId) -> bool {
        let is_reached_by_this_node = self.reports.iter().any(|it| it.node == member);
        let count = self.witnesses(member)
            + usize::from(self.voters.contains(&member))
            + usize::from(self.voters.contains(&self.node) && is_reached_by_this_node);
        count >= majority(self.voters.len())
    }

    /// Returns `true` if the other voters form a majority that cannot connect to this node, although
    /// this node reaches them. They take it for dead, so they report no cut link.
    pub(super) fn is_unreachable(&self) -> bool {
        let voters = self
            .reports
            .iter()
            .filter(|it| self.voters.contains(&it.node));
        let connected = voters.filter(|it| it.reaches_majority(self.voters));
        let without_this_node = connected.filter(|it| !it.reachable_members.contains(&self.node));
        without_this_node.count() >= majority(self.voters.len())
    }

    /// Returns `true` if another member has fewer cut links than this node, whose own are
    /// `cut_members`. A link to a member that no majority reaches does not count, because that member
    /// cannot serve requests anyway.
    pub(super) fn is_badly_connected(&self, cut_members: &BTreeSet<NodeId>) -> bool {
        let reports = self.reports.iter();
        let others = reports.filter_map(|it| Some((it.node, &it.fitness.as_ref()?.cut_members)));
        let all = others.clone().chain([(self.node, cut_members)]);
        let links = all.flat_map(|(from, cut)| cut.iter().map(move |to| (from, *to)));
        let links = BTreeSet::from_iter(links.flat_map(|(a, b)| [(a, b), (b, a)]));
        let count = |node: NodeId| {
            let own = links.iter().filter(|(from, _)| *from == node);
            own.filter(|(_, to)| self.is_reached_by_majority(*to))
                .count()
        };
        let own = count(self.node);
        own > 0 && others.map(|(node, _)| node).any(|node| count(node) < own)
    }
}

/// Remembers since when each member has been silent although a voter reaches it.
#[derive(Debug, Default)]
pub(super) struct CutLinks(BTreeMap<NodeId, Instant>);

impl CutLinks {
    /// Returns the members for which this has been the case for `tolerance`. It is also the case for
    /// a moment whenever a member starts or stops.
    pub(super) fn update(
        &mut self,
        topology: &Topology<'_>,
        silent: &[NodeId],
        tolerance: Duration,
        now: Instant,
    ) -> BTreeSet<NodeId> {
        let running = silent.iter().filter(|it| topology.witnesses(**it) > 0);
        let since = running.map(|node| (*node, self.0.get(node).copied().unwrap_or(now)));
        self.0 = since.collect();
        let cut = self.0.iter().filter(|(_, at)| now - **at >= tolerance);
        cut.map(|(node, _)| *node).collect()
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::fitness::Fitness;
    use crate::testing::report_of;

    /// Returns the nodes that consider themselves badly connected if each link's first node cannot
    /// poll its second node.
    fn badly_connected(count: u64, cut: &[(u64, u64)]) -> Vec<u64> {
        let voters = BTreeSet::from_iter((1..=count).map(NodeId));
        let silent = |node: u64| {
            BTreeSet::from_iter(cut.iter().filter(|it| it.0 == node).map(|it| NodeId(it.1)))
        };
        let report = |node: u64| NodeReport {
            reachable_members: &voters - &silent(node),
            fitness: Some(Fitness {
                cut_members: silent(node),
                ..Fitness::default()
            }),
            ..report_of(node)
        };
        let is_badly_connected = |node: &u64| {
            let others = (1..=count).filter(|it| it != node && !cut.contains(&(*node, *it)));
            let topology = Topology {
                node: NodeId(*node),
                voters: &voters,
                reports: &Vec::from_iter(others.map(report).map(Arc::new)),
            };
            topology.is_badly_connected(&silent(*node)) || topology.is_unreachable()
        };
        (1..=count).filter(is_badly_connected).collect()
    }

    #[test]
    fn both_ends_of_a_cut_link_are_badly_connected() {
        assert!(badly_connected(3, &[]).is_empty());
        assert_eq!(badly_connected(3, &[(1, 2), (2, 1)]), [1, 2]);
        assert_eq!(badly_connected(3, &[(1, 2)]), [1, 2]);
    }

    #[test]
    fn a_member_that_accepts_no_connections_is_badly_connected() {
        assert_eq!(badly_connected(3, &[(1, 3), (2, 3)]), [3]);
    }

    #[test]
    fn a_member_that_no_majority_reaches_does_not_impair_the_others() {
        let cut = [(1, 5), (5, 1), (2, 5), (5, 2), (3, 5), (5, 3)];
        assert!(badly_connected(5, &cut).iter().all(|node| *node == 5));
    }
}
