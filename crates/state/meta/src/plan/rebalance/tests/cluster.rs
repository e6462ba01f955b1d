//! A model of a cluster that carries out plans and checks the planner's invariants.

use std::collections::{BTreeMap, BTreeSet};

use squorum_types::{GroupId, NodeId, ShardId};

use crate::plan::rebalance::forecast::finish_moves;
use crate::plan::{MoveReason, NodeCondition, Observations, PlannedMove, RebalancePlan, rebalance};
use crate::{ClusterMembership, Member, MemberState, Placement, ReplicationFactor};

pub(super) const REPLACE_AFTER_MS: u64 = 900_000;
pub(super) const MIB: u64 = 1 << 20;

#[derive(Clone, Debug)]
pub(super) struct Cluster {
    pub(super) membership: ClusterMembership,
    pub(super) observed: Observations,
    next_id: u64,
}

impl Cluster {
    /// Bootstraps a cluster with one node for each character of `zones`. A dot means no zone.
    pub(super) fn new(factor: ReplicationFactor, shard_count: u16, zones: &str) -> Cluster {
        let mut cluster = Cluster {
            membership: ClusterMembership::default(),
            observed: Observations {
                initial_shard_count: shard_count,
                replace_after_ms: REPLACE_AFTER_MS,
                ..Observations::default()
            },
            next_id: 0,
        };
        cluster.join(zones);
        let nodes = cluster.membership.active_set();
        cluster.membership.placement = Placement::everywhere(factor, &nodes, shard_count);
        cluster
    }

    /// Returns a balanced cluster with three replicas and eight initial shards.
    pub(super) fn balanced(zones: &str) -> Cluster {
        let mut cluster = Cluster::new(ReplicationFactor::Three, 8, zones);
        cluster.converge();
        cluster
    }

    pub(super) fn join(&mut self, zones: &str) {
        for zone in zones.chars() {
            let node = NodeId(self.next_id);
            self.next_id += 1;
            self.membership.insert(Member {
                zone: zone.to_string().replace('.', ""),
                ..Member::active(node, String::new())
            });
            self.observed.nodes.insert(node, NodeCondition::UP);
        }
    }

    pub(super) fn condition(&mut self, node: u64) -> &mut NodeCondition {
        self.observed.nodes.get_mut(&NodeId(node)).unwrap()
    }

    pub(super) fn silence(&mut self, node: u64, silent_ms: u64) {
        let condition = self.condition(node);
        (condition.is_up, condition.silent_ms) = (silent_ms == 0, silent_ms);
    }

    pub(super) fn drain(&mut self, node: u64) {
        self.membership.member_mut(NodeId(node)).unwrap().state = MemberState::Leaving;
    }

    pub(super) fn placement(&self) -> &Placement {
        &self.membership.placement
    }

    pub(super) fn placement_mut(&mut self) -> &mut Placement {
        &mut self.membership.placement
    }

    pub(super) fn shards_of(&self, node: u64) -> Vec<ShardId> {
        let shards = self.placement().shards();
        let shards = shards.filter(|(_, it)| it.target.contains(&NodeId(node)));
        shards.map(|(shard, _)| shard).collect()
    }

    pub(super) fn bytes_of(&self, node: u64) -> u64 {
        let shards = self.shards_of(node).into_iter();
        (shards.filter_map(|shard| self.observed.shard_bytes.get(&shard))).sum()
    }

    pub(super) fn leader_count(&self, node: u64) -> usize {
        let groups = self.placement().groups.iter().skip(1);
        groups.filter(|it| it.leader == Some(NodeId(node))).count()
    }

    pub(super) fn plan(&self) -> RebalancePlan {
        rebalance(&self.membership, &self.observed)
    }

    /// Plans once, checks the plan and starts its moves.
    pub(super) fn step(&mut self) -> RebalancePlan {
        let plan = self.plan();
        let receiving = self.receiving();
        let mut received = BTreeSet::new();
        for planned in plan
            .moves
            .iter()
            .filter(|it| it.change.target != it.previous)
        {
            self.check(planned);
            if planned.reason != MoveReason::Cancel && planned.change.group != GroupId::META {
                for node in planned.change.target.difference(&planned.previous) {
                    let is_free = !receiving.contains(node) && received.insert(*node);
                    assert!(is_free, "{node} receives two replicas: {planned:?}");
                }
            }
        }
        for initial_voters in &plan.new_shards {
            assert!(
                self.is_zone_safe(initial_voters) || !self.can_be_zone_safe(initial_voters.len())
            );
        }
        for change in plan.changes() {
            let shard_count = self.observed.initial_shard_count;
            change.change(&mut self.membership, shard_count).unwrap();
        }
        plan
    }

    pub(super) fn finish(&mut self, is_selected: impl FnMut(GroupId) -> bool) -> bool {
        let placement = &mut self.membership.placement;
        finish_moves(placement, &mut self.observed, is_selected)
    }

    /// Runs until the planner has nothing left to do, and returns the moves of replicas.
    pub(super) fn converge(&mut self) -> Vec<PlannedMove> {
        let mut moves = Vec::new();
        for _ in 0..2_000 {
            let plan = self.step();
            if !self.finish(|_| true) && plan.changes().is_empty() {
                return moves;
            }
            let planned = plan.moves.into_iter();
            moves.extend(planned.filter(|it| it.reason != MoveReason::Leader));
        }
        panic!("the planner does not converge: {:?}", self.plan());
    }

    fn check(&self, planned: &PlannedMove) {
        let (id, target) = (planned.change.group, &planned.change.target);
        let group = self.placement().group(id).unwrap();
        assert!(self.has_majority(id, target), "{planned:?}");
        if planned.reason == MoveReason::Cancel {
            return assert_eq!(*target, group.replicas);
        }
        assert_eq!(group.replicas, group.target, "a second move: {planned:?}");
        assert!(self.has_majority(id, &group.replicas), "{planned:?}");
        if target.len() == group.replicas.len() {
            assert_eq!(target.difference(&group.replicas).count(), 1);
        }
        let factor = self.placement().factor().get();
        let leaves_failed_zone = group
            .replicas
            .iter()
            .any(|it| self.is_removed_with_zone(*it));
        if !leaves_failed_zone
            && self.is_zone_safe(&group.replicas)
            && self.can_be_zone_safe(factor.max(target.len()))
        {
            assert!(self.is_zone_safe(target), "{planned:?}");
        }
    }

    fn is_removed_with_zone(&self, node: NodeId) -> bool {
        let member = self.membership.member(node).unwrap();
        let mut zone = self.membership.members.iter().filter(|it| {
            it.node == node || (it.zone == member.zone && it.state == MemberState::Active)
        });
        member.state == MemberState::Leaving && zone.all(|it| !self.observed.nodes[&it.node].is_up)
    }

    fn receiving(&self) -> BTreeSet<NodeId> {
        let groups = self.placement().iter().skip(1);
        let groups = groups.filter(|(id, it)| self.has_majority(*id, &it.replicas));
        let canceled = self.plan().moves.into_iter();
        let canceled = canceled.filter(|it| it.reason == MoveReason::Cancel);
        let canceled: Vec<_> = canceled.map(|it| it.change.group).collect();
        let groups = groups.filter(|(id, _)| !canceled.contains(id));
        (groups.flat_map(|(_, it)| it.target.difference(&it.replicas).copied())).collect()
    }

    fn has_majority(&self, group: GroupId, voters: &BTreeSet<NodeId>) -> bool {
        let nodes = voters.iter().map(|node| self.observed.nodes[node]);
        let up = nodes.filter(|it| it.is_up && (!it.is_standby || group == GroupId::META));
        2 * up.count() > voters.len()
    }

    /// Returns the members that stay and are not lost.
    pub(super) fn usable(&self) -> BTreeSet<NodeId> {
        let nodes = self.membership.active();
        (nodes.filter(|node| self.observed.nodes[node].silent_ms < REPLACE_AFTER_MS)).collect()
    }

    fn zone_sizes(&self, nodes: &BTreeSet<NodeId>) -> Vec<usize> {
        let mut sizes = BTreeMap::<&str, usize>::new();
        for node in nodes {
            let zone = &self.membership.member(*node).unwrap().zone;
            *sizes.entry(zone).or_default() += 1;
        }
        sizes.remove("");
        sizes.into_values().collect()
    }

    /// Returns `true` if a majority of `voters` survives the loss of any zone.
    pub(super) fn is_zone_safe(&self, voters: &BTreeSet<NodeId>) -> bool {
        let sizes = self.zone_sizes(voters);
        sizes.iter().all(|size| 2 * size < voters.len())
    }

    /// Returns `true` if there are at least three zones, and they can hold `count` voters safely.
    pub(super) fn can_be_zone_safe(&self, count: usize) -> bool {
        let sizes = self.zone_sizes(&self.usable());
        let places: usize = sizes.iter().map(|size| *size.min(&((count - 1) / 2))).sum();
        sizes.len() >= 3 && places >= count
    }
}
