//! The planner's working copy of the placement.
//!
//! Nodes and groups are identified by their positions. All totals describe the cluster as it will
//! be when the moves in progress, and those planned so far, have finished.

use std::collections::BTreeSet;

use squorum_types::NodeId;

use super::zones::Zones;
use super::{DiskUsage, MoveReason, Observations, PlannedMove};
use crate::command::GroupMove;
use crate::{ClusterMembership, GroupPlacement, Member, MemberState, Placement};

/// The position of the metadata group.
pub(super) const META: usize = 0;

/// Number of generations of shards. The initial shards are the first generation, and each later
/// one doubles the number of shards.
///
/// A partition never leaves its shard, so older shards tend to carry more queues. Each generation
/// is therefore balanced together with the older ones only, and a node cannot fill its share with
/// new, empty shards.
pub(super) const GENERATIONS: usize = 9;

/// Time without a response after which the moves to a node are canceled.
const STALLED_AFTER_MS: u64 = 10_000;

/// A shard counts toward the balance of data only if it has this size, and at least one part in
/// `WEIGHT_SHARE` of the size of the largest shard.
const WEIGHT_BYTES_MIN: u64 = 1 << 20;
const WEIGHT_SHARE: u64 = 8;

#[derive(Debug)]
pub(super) struct Node {
    pub(super) id: NodeId,
    /// Whether the node is neither leaving nor being replaced.
    pub(super) stays: bool,
    pub(super) is_active: bool,
    pub(super) is_up: bool,
    pub(super) is_stalled: bool,
    pub(super) is_lost: bool,
    pub(super) is_standby: bool,
    pub(super) has_stop_permit: bool,
    /// Whether a shard is being copied to the node.
    pub(super) is_receiving: bool,
    pub(super) disk: Option<DiskUsage>,
    /// The total size of the node's shards.
    pub(super) bytes: u64,
    /// The total weight of the node's shards.
    pub(super) weight: u64,
    /// For each generation, the number of the node's shards that are at least that old.
    pub(super) counts: [usize; GENERATIONS],
}

#[derive(Debug)]
pub(super) struct Group {
    pub(super) generation: usize,
    pub(super) bytes: u64,
    /// The size, or 0 if the shard is too small to count toward the balance of data.
    pub(super) weight: u64,
    pub(super) replicas: Vec<usize>,
    pub(super) target: Vec<usize>,
    pub(super) leader: Option<usize>,
    pub(super) is_open: bool,
    /// Whether the group neither is moving nor has a move planned.
    pub(super) is_settled: bool,
    pub(super) reason: Option<MoveReason>,
}

#[derive(Debug)]
pub(super) struct Layout {
    pub(super) nodes: Vec<Node>,
    pub(super) groups: Vec<Group>,
    pub(super) zones: Zones,
    pub(super) replication_factor: usize,
    pub(super) initial_shard_count: usize,
    pub(super) replicas_per_node: Option<usize>,
    pub(super) meta_leader: Option<usize>,
}

impl Node {
    fn new(member: &Member, membership: &ClusterMembership, observed: &Observations) -> Node {
        let condition = observed.nodes.get(&member.node).copied();
        let condition = condition.unwrap_or_default();
        let is_silent_for = |ms: u64| !condition.is_up && condition.silent_ms >= ms;
        Node {
            id: member.node,
            stays: member.state != MemberState::Leaving
                && membership.replacement_of(member.node).is_none(),
            is_active: member.state == MemberState::Active,
            is_up: condition.is_up && member.state != MemberState::Admitted,
            is_stalled: is_silent_for(STALLED_AFTER_MS.min(observed.replace_after_ms)),
            is_lost: is_silent_for(observed.replace_after_ms),
            is_standby: condition.is_standby,
            has_stop_permit: member.stop_permit.is_some(),
            is_receiving: false,
            disk: condition.disk,
            bytes: 0,
            weight: 0,
            counts: [0; GENERATIONS],
        }
    }

    /// Returns `true` if the node should keep its replicas.
    pub(super) fn is_usable(&self) -> bool {
        self.stays && !self.is_lost
    }

    /// Returns `true` if the node may be given a replica or a leadership.
    pub(super) fn is_healthy(&self) -> bool {
        self.stays && self.is_up && !self.is_standby
    }

    /// Returns `true` if at most `percent` of the disk is in use once `bytes` are added.
    pub(super) fn has_space(&self, percent: u64, bytes: u64) -> bool {
        self.disk.is_none_or(|disk| !disk.exceeds(percent, bytes))
    }

    /// Returns a key that sorts first the nodes that should get a shard of `generation`.
    pub(super) fn load(&self, generation: usize) -> (usize, usize, u64) {
        let total = self.counts[GENERATIONS - 1];
        (self.counts[generation], total, self.weight)
    }
}

impl Layout {
    pub(super) fn new(
        membership: &ClusterMembership,
        placement: &Placement,
        observed: &Observations,
    ) -> Layout {
        let members = membership.members.iter();
        let nodes = members
            .clone()
            .map(|it| Node::new(it, membership, observed));
        let nodes: Vec<_> = nodes.collect();
        let zones = members.zip(&nodes);
        let mut layout = Layout {
            zones: Zones::new(zones.map(|(member, node)| (&*member.zone, node.is_usable()))),
            nodes,
            groups: Vec::with_capacity(placement.groups.len()),
            replication_factor: placement.factor().get(),
            replicas_per_node: observed.replicas_per_node,
            initial_shard_count: observed.initial_shard_count.max(1).into(),
            meta_leader: None,
        };
        layout.meta_leader = observed.meta_leader.and_then(|it| layout.position(it));
        let largest = observed.shard_bytes.values().max().copied().unwrap_or(0);
        let weight_min = WEIGHT_BYTES_MIN.max(largest / WEIGHT_SHARE);
        for (id, group) in placement.iter() {
            let bytes = id.shard().and_then(|it| observed.shard_bytes.get(&it));
            let bytes = bytes.copied().unwrap_or(0);
            layout.push(group, bytes, if bytes < weight_min { 0 } else { bytes });
        }
        layout
    }

    /// Appends a group, and adds it to the totals of its nodes.
    pub(super) fn push(&mut self, placed: &GroupPlacement, bytes: u64, weight: u64) {
        let positions = |nodes: &BTreeSet<NodeId>| {
            Vec::from_iter(nodes.iter().filter_map(|node| self.position(*node)))
        };
        let (group, replicas) = (self.groups.len(), positions(&placed.replicas));
        let target = positions(&placed.target);
        self.groups.push(Group {
            generation: self.generation(group),
            bytes,
            weight,
            target: replicas.clone(),
            replicas,
            leader: placed.leader.and_then(|node| self.position(node)),
            is_open: placed.is_open,
            is_settled: placed.is_settled(),
            reason: None,
        });
        for node in self.groups[group].replicas.clone() {
            self.count(group, node, true);
        }
        self.set_target(group, target);
    }

    pub(super) fn position(&self, node: NodeId) -> Option<usize> {
        self.nodes.binary_search_by_key(&node, |it| it.id).ok()
    }

    pub(super) fn ids(&self, nodes: &[usize]) -> BTreeSet<NodeId> {
        nodes.iter().map(|node| self.nodes[*node].id).collect()
    }

    pub(super) fn generation(&self, group: usize) -> usize {
        let multiple = group.saturating_sub(1) / self.initial_shard_count;
        let generation = multiple.checked_ilog2().map_or(0, |log| log as usize + 1);
        generation.min(GENERATIONS - 1)
    }

    /// Returns `true` if `node` currently stores the entries of `group`.
    pub(super) fn replicates(&self, group: usize, node: usize) -> bool {
        self.nodes[node].is_up && (group == META || !self.nodes[node].is_standby)
    }

    pub(super) fn has_majority(&self, group: usize, voters: &[usize]) -> bool {
        let up = voters.iter().filter(|node| self.replicates(group, **node));
        2 * up.count() > voters.len()
    }

    /// Returns `true` if a voter of `group` is about to stop.
    pub(super) fn is_frozen(&self, group: usize) -> bool {
        let mut voters = self.groups[group].replicas.iter();
        voters.any(|node| self.nodes[*node].has_stop_permit)
    }

    /// Returns `true` if `node` must restart or finish another copy before it can receive `group`.
    /// Every member already has the metadata group.
    pub(super) fn is_busy(&self, group: usize, node: usize) -> bool {
        let node = &self.nodes[node];
        node.has_stop_permit || (group != META && node.is_receiving)
    }

    /// Returns the target of `group` with `from` replaced by `to`.
    pub(super) fn swapped(&self, group: usize, from: usize, to: usize) -> Vec<usize> {
        let target = self.groups[group].target.iter();
        Vec::from_iter(target.map(|node| if *node == from { to } else { *node }))
    }

    pub(super) fn start_move(&mut self, group: usize, target: Vec<usize>, reason: MoveReason) {
        self.set_target(group, target);
        let group = &mut self.groups[group];
        (group.is_settled, group.reason) = (false, Some(reason));
    }

    fn set_target(&mut self, group: usize, mut target: Vec<usize>) {
        target.sort_unstable();
        let previous = std::mem::replace(&mut self.groups[group].target, target.clone());
        if group == META {
            return;
        }
        // A group without a majority copies nothing, so it must not keep a node busy.
        let is_copying = self.has_majority(group, &self.groups[group].replicas);
        let bytes = self.groups[group].bytes;
        for node in previous.iter().filter(|node| !target.contains(node)) {
            self.count(group, *node, false);
            if let Some(disk) = &mut self.nodes[*node].disk {
                disk.used_bytes = disk.used_bytes.saturating_sub(bytes);
            }
        }
        for node in target.iter().filter(|node| !previous.contains(node)) {
            self.count(group, *node, true);
            self.nodes[*node].is_receiving |=
                is_copying && !self.groups[group].replicas.contains(node);
            if let Some(disk) = &mut self.nodes[*node].disk {
                disk.used_bytes = disk.used_bytes.saturating_add(bytes);
            }
        }
    }

    /// Adds a shard to the totals of `node`, or subtracts it.
    fn count(&mut self, group: usize, node: usize, is_added: bool) {
        if group == META {
            return;
        }
        let (group, node) = (&self.groups[group], &mut self.nodes[node]);
        let change = match is_added {
            true => u64::saturating_add,
            false => u64::saturating_sub,
        };
        node.bytes = change(node.bytes, group.bytes);
        node.weight = change(node.weight, group.weight);
        for count in &mut node.counts[group.generation..] {
            *count = if is_added { *count + 1 } else { *count - 1 };
        }
    }

    /// Returns the differences from `placement`, the most urgent first.
    pub(super) fn moves(&self, placement: &Placement) -> Vec<PlannedMove> {
        let groups = placement.iter().zip(&self.groups);
        let moves = groups.filter_map(|((id, placed), group)| {
            let leader = group.leader.map(|node| self.nodes[node].id);
            let new_leader = (leader != placed.leader).then_some(MoveReason::Leader);
            Some(PlannedMove {
                reason: group.reason.or(new_leader)?,
                previous: placed.target.clone(),
                change: GroupMove {
                    group: id,
                    version: placed.version,
                    target: self.ids(&group.target),
                    leader,
                },
            })
        });
        let mut moves: Vec<_> = moves.collect();
        moves.sort_by_key(|it| it.reason);
        moves
    }
}
