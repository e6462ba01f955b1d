//! Evaluates each group by the state of its own replicas.

use std::collections::BTreeSet;

use squorum_meta::ClusterMembership;
use squorum_types::{GroupId, NodeId};

use super::{GroupCondition, PlacementStatus};
use crate::ObservedMember;
use crate::view::majority;

/// Returns `true` if `node` is alive and replicating `group`. A member in standby still replicates
/// the metadata group.
pub(super) fn is_running(members: &[ObservedMember], node: NodeId, group: GroupId) -> bool {
    let member = members.iter().find(|member| member.node == node);
    member.is_some_and(|member| {
        let is_standby = member.report.as_ref().is_some_and(|it| it.is_standby());
        // Only a member that is running can be behind a cut link.
        let mut fitnesses = members.iter().filter_map(ObservedMember::fitness);
        let is_alive = member.is_alive || fitnesses.any(|it| it.cut_members.contains(&node));
        is_alive && (group == GroupId::META || !is_standby)
    })
}

/// Returns the number of the group's voters that are running.
pub(super) fn running_voters(
    members: &[ObservedMember],
    group: GroupId,
    voters: &BTreeSet<NodeId>,
) -> usize {
    let voters = voters.iter();
    voters.filter(|it| is_running(members, **it, group)).count()
}

/// Returns the condition of `group`, or `None` if there is no such group.
pub(super) fn condition(
    membership: &ClusterMembership,
    members: &[ObservedMember],
    group: GroupId,
) -> Option<GroupCondition> {
    let placed = membership.placement.group(group)?;
    let running = running_voters(members, group, &placed.replicas);
    let wanted = match group {
        GroupId::META => placed.replicas.len(),
        _ => (membership.placement.factor().get()).min(membership.active().count()),
    };
    Some(if !placed.is_open {
        GroupCondition::Starting
    } else if running < majority(placed.replicas.len()) {
        GroupCondition::Unavailable
    } else if running < wanted {
        GroupCondition::UnderReplicated
    } else {
        GroupCondition::Healthy
    })
}

/// Returns the shards that are in the condition `wanted`.
pub(super) fn shards_in(
    membership: &ClusterMembership,
    members: &[ObservedMember],
    wanted: GroupCondition,
) -> Vec<GroupId> {
    let groups = membership.placement.iter();
    let shards = groups.map(|(group, _)| group).skip(1);
    let is_wanted = |shard: &GroupId| condition(membership, members, *shard) == Some(wanted);
    shards.filter(is_wanted).collect()
}

pub(super) fn moving_groups(membership: &ClusterMembership) -> Vec<GroupId> {
    let groups = membership.placement.iter();
    let moving = groups.filter(|(_, placed)| !placed.is_settled());
    moving.map(|(group, _)| group).collect()
}

/// Returns the number of shards of which `node` must keep a replica.
pub(super) fn held_shards(membership: &ClusterMembership, node: NodeId) -> usize {
    let shards = membership.placement.shards();
    shards.filter(|(_, it)| it.holders.contains(&node)).count()
}

pub(crate) fn placement_status(
    membership: &ClusterMembership,
    members: &[ObservedMember],
) -> PlacementStatus {
    let placement = &membership.placement;
    let count = |condition| shards_in(membership, members, condition).len() as u32;
    PlacementStatus {
        replication_factor: placement.factor() as u32,
        is_paused: placement.is_paused,
        shard_count: placement.shard_count().into(),
        under_replicated_shards: count(GroupCondition::UnderReplicated),
        unavailable_shards: count(GroupCondition::Unavailable),
        moves_in_progress: moving_groups(membership).len() as u32,
    }
}
