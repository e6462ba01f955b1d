//! Adds shards as the cluster grows.

use std::collections::BTreeSet;

use squorum_types::NodeId;

use super::balance::RECEIVE_PERCENT_MAX;
use super::layout::Layout;
use crate::{GroupPlacement, SHARDS_MAX};

/// Shards are added until the average node has this many replicas.
const REPLICAS_PER_NODE: usize = 8;

/// Maximum number of shards that start at the same time.
const BATCH_MAX: usize = 32;

impl Layout {
    /// Returns the initial voters of the shards to add.
    ///
    /// Shards are added only when the existing ones are in place. Otherwise the new shards would
    /// all start on the newest nodes, and most of them would have to move again.
    pub(super) fn new_shards(&mut self) -> Vec<BTreeSet<NodeId>> {
        let members = self
            .nodes
            .iter()
            .filter(|it| it.is_usable() && it.is_active);
        let (member_count, factor) = (members.clone().count(), self.replication_factor);
        // While every node stores every shard, more shards would add no capacity.
        if member_count <= factor || members.clone().any(|it| !it.is_up) || self.is_changing() {
            return Vec::new();
        }
        let wanted =
            (member_count * self.replicas_per_node.unwrap_or(REPLICAS_PER_NODE)).div_ceil(factor);
        let existing = self.groups.len() - 1;
        let missing = wanted.min(SHARDS_MAX.into()).saturating_sub(existing);
        let group_count = self.groups.len();
        let added = (0..missing.min(BATCH_MAX)).map_while(|_| self.add_shard());
        let added = added.collect();
        // The other rules must not plan moves for shards that do not exist yet.
        self.groups.truncate(group_count);
        added
    }

    fn is_changing(&self) -> bool {
        let mut groups = self.groups.iter().enumerate();
        groups.any(|(group, it)| {
            !(it.is_settled && it.is_open) && self.has_majority(group, &it.replicas)
        })
    }

    fn add_shard(&mut self) -> Option<BTreeSet<NodeId>> {
        let (generation, count) = (self.generation(self.groups.len()), self.replication_factor);
        let nodes = (0..self.nodes.len()).filter(|node| {
            let node = &self.nodes[*node];
            node.is_healthy() && node.is_active && node.has_space(RECEIVE_PERCENT_MAX, 0)
        });
        let mut nodes: Vec<_> = nodes.collect();
        nodes.sort_by_key(|node| self.nodes[*node].load(generation));
        let initial_voters = self.filled(Vec::new(), &nodes, count);
        if initial_voters.len() < count
            || self.zones.excess(&initial_voters) > self.zones.unavoidable_excess(count)
        {
            return None;
        }
        let initial_voters = self.ids(&initial_voters);
        self.push(&GroupPlacement::on(initial_voters.clone()), 0, 0);
        Some(initial_voters)
    }
}
