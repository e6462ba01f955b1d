//! The zone rule, which limits how many voters of a group may share a zone.
//!
//! | named zones | limit |
//! |---|---|
//! | three or more | less than half of the voters, so that a majority survives the loss of a zone |
//! | two | all voters but one, so that a copy of the data survives |
//! | fewer | none |
//!
//! Only the zones of members that stay in the cluster and are not lost are counted. A member
//! without a zone shares its zone with no other member. Zones can therefore be assigned during a
//! rolling restart without moving every shard to the first nodes that have one.

use std::collections::BTreeMap;

#[derive(Debug)]
pub(super) struct Zones {
    /// The zone of each node, as a number.
    of_node: Vec<usize>,
    /// The number of usable nodes in each zone that has any.
    sizes: Vec<usize>,
    named_count: usize,
}

impl Zones {
    /// Takes the zone of each node, and whether the node can be used for replicas in the long run.
    pub(super) fn new<'a>(nodes: impl Iterator<Item = (&'a str, bool)>) -> Zones {
        let mut named = BTreeMap::new();
        let mut sizes = BTreeMap::<usize, usize>::new();
        let mut of_node = Vec::new();
        for (node, (name, is_usable)) in nodes.enumerate() {
            let zone = match name {
                "" => node,
                name => *named.entry(name).or_insert(node),
            };
            of_node.push(zone);
            if is_usable {
                *sizes.entry(zone).or_default() += 1;
            }
        }
        Zones {
            of_node,
            named_count: named.values().filter(|it| sizes.contains_key(it)).count(),
            sizes: sizes.into_values().collect(),
        }
    }

    fn limit(&self, voter_count: usize) -> usize {
        let others = voter_count.saturating_sub(1);
        match self.named_count {
            0 | 1 => voter_count,
            2 => others.max(1),
            _ => (others / 2).max(1),
        }
    }

    pub(super) fn are_same(&self, node: usize, other: usize) -> bool {
        self.of_node[node] == self.of_node[other]
    }

    /// Returns `true` if `node` can join `chosen` in a group that will have `voter_count` voters.
    pub(super) fn admits(&self, chosen: &[usize], node: usize, voter_count: usize) -> bool {
        let zone = self.of_node[node];
        let neighbors = chosen.iter().filter(|it| self.of_node[**it] == zone);
        neighbors.count() < self.limit(voter_count)
    }

    /// Returns the number of voters that are in a zone beyond its limit.
    pub(super) fn excess(&self, voters: &[usize]) -> usize {
        let is_excess = |at: &usize| !self.admits(&voters[..*at], voters[*at], voters.len());
        (0..voters.len()).filter(is_excess).count()
    }

    /// Returns the smallest excess that a group of `voter_count` voters can have. It is positive if
    /// some zones have too few nodes.
    pub(super) fn unavoidable_excess(&self, voter_count: usize) -> usize {
        let limit = self.limit(voter_count);
        let places: usize = self.sizes.iter().map(|size| limit.min(*size)).sum();
        let voter_count = voter_count.min(self.sizes.iter().sum());
        voter_count.saturating_sub(places)
    }
}
