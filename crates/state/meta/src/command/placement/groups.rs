//! Applies the changes that affect which nodes store the groups.

use std::collections::BTreeSet;

use squorum_types::{GroupId, NodeId, ShardId};

use super::{GroupMove, PlacementChange, PlacementRejection};
use crate::{
    ClusterMembership, GroupPlacement, MemberState, Placement, ReplicationFactor, SHARDS_MAX,
};

type Changed = Result<(), PlacementRejection>;

impl PlacementChange {
    /// Applies the change to `membership`. After an error, the caller must discard `membership`.
    ///
    /// `shard_count` is the number of shards that the cluster was bootstrapped with.
    pub fn change(self, membership: &mut ClusterMembership, shard_count: u16) -> Changed {
        match self {
            PlacementChange::SetReplicationFactor(factor) => {
                set_replication_factor(membership, factor, shard_count)?;
            }
            PlacementChange::SetPaused(is_paused) => placement(membership)?.is_paused = is_paused,
            PlacementChange::SetZones(zones) => {
                for (node, zone) in zones {
                    if let Some(member) = membership.member_mut(node) {
                        member.zone = zone;
                    }
                }
            }
            PlacementChange::AddShards {
                first,
                initial_voters,
            } => {
                add_shards(membership, first, initial_voters)?;
            }
            PlacementChange::OpenShard(shard) => {
                group_mut(membership, GroupId::for_shard(shard))?.is_open = true;
            }
            PlacementChange::Move(moves) => {
                let mut moves = moves.into_iter();
                moves.try_for_each(|it| start_move(membership, it))?;
            }
            PlacementChange::Settle {
                group,
                version,
                index,
            } => group_at(membership, group, version)?.settle(index),
            PlacementChange::Recover(recover) => recover.change(membership)?,
            PlacementChange::SetPartitions(_) => {}
        }
        Ok(())
    }
}

fn set_replication_factor(
    membership: &mut ClusterMembership,
    factor: ReplicationFactor,
    shard_count: u16,
) -> Changed {
    if membership.placement.is_stored() {
        membership.placement.replication_factor = Some(factor);
        return Ok(());
    }
    check_nodes(membership, &membership.active_set())?;
    membership.placement = Placement::on_members(Some(factor), &membership.members, shard_count);
    Ok(())
}

fn add_shards(
    membership: &mut ClusterMembership,
    first: ShardId,
    initial_voters: Vec<BTreeSet<NodeId>>,
) -> Changed {
    if placement(membership)?.shard_count() != first.0 {
        return Err(PlacementRejection::Outdated);
    }
    if usize::from(first.0) + initial_voters.len() > usize::from(SHARDS_MAX) {
        return Err(PlacementRejection::Invalid("number of shards"));
    }
    for initial_voters in initial_voters {
        check_nodes(membership, &initial_voters)?;
        placement(membership)?.groups.push(GroupPlacement {
            initial_voters: initial_voters.clone(),
            is_open: false,
            ..GroupPlacement::on(initial_voters)
        });
    }
    Ok(())
}

fn start_move(membership: &mut ClusterMembership, started: GroupMove) -> Changed {
    check_nodes(membership, &started.target)?;
    if let Some(holder) = membership.permit_against_move(started.group, &started.target) {
        return Err(PlacementRejection::StopPermit(holder));
    }
    group_at(membership, started.group, started.version)?.move_to(started.target, started.leader);
    Ok(())
}

pub(super) fn check_nodes(membership: &ClusterMembership, nodes: &BTreeSet<NodeId>) -> Changed {
    let can_store = |node: &NodeId| {
        let member = membership.member(*node);
        member.is_some_and(|member| member.state != MemberState::Admitted)
    };
    match nodes.iter().find(|node| !can_store(node)) {
        Some(node) => Err(PlacementRejection::NoSuchMember(*node)),
        None if nodes.is_empty() => Err(PlacementRejection::Invalid("number of replicas")),
        None => Ok(()),
    }
}

pub(super) fn placement(
    membership: &mut ClusterMembership,
) -> Result<&mut Placement, PlacementRejection> {
    let placement = Some(&mut membership.placement).filter(|it| it.is_stored());
    placement.ok_or(PlacementRejection::NoReplicationFactor)
}

fn group_mut(
    membership: &mut ClusterMembership,
    group: GroupId,
) -> Result<&mut GroupPlacement, PlacementRejection> {
    let found = placement(membership)?.group_mut(group);
    found.ok_or(PlacementRejection::NoSuchGroup(group))
}

/// Returns the placement of `group` if it still has the given version.
pub(super) fn group_at(
    membership: &mut ClusterMembership,
    group: GroupId,
    version: u64,
) -> Result<&mut GroupPlacement, PlacementRejection> {
    let found = Some(group_mut(membership, group)?).filter(|it| it.version == version);
    found.ok_or(PlacementRejection::Outdated)
}
