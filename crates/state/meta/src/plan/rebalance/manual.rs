//! Checks a move that an operator has requested.

use squorum_types::{GroupId, NodeId};

use super::layout::{Layout, META};
use super::repair::REPAIR_PERCENT_MAX;
use super::{Observations, forecast};
use crate::ClusterMembership;
use crate::command::{GroupMove, PlacementChange, PlacementRejection};

#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
pub enum MoveRejection {
    #[error(transparent)]
    Placement(#[from] PlacementRejection),
    #[error("{0} is already moving; try again when it has finished")]
    IsMoving(GroupId),
    #[error("node {1} is not a voter of {0}")]
    NotAVoter(GroupId, NodeId),
    #[error("node {1} is already a voter of {0}")]
    AlreadyAVoter(GroupId, NodeId),
    #[error("node {0} cannot receive a replica because it is leaving the cluster")]
    Leaving(NodeId),
    #[error("node {0} cannot receive a replica because it is down")]
    Down(NodeId),
    #[error("node {0} cannot receive a replica because it is in standby")]
    Standby(NodeId),
    #[error("node {0} is receiving another replica; try again when it has finished")]
    Busy(NodeId),
    #[error("node {0} does not have enough disk space for the replica")]
    NoSpace(NodeId),
    #[error("{0} cannot move because a majority of its voters is down")]
    NoMajority(GroupId),
    #[error("the move would put too many voters of {0} in one zone")]
    Zone(GroupId),
    #[error(
        "the move would unbalance the cluster, and rebalancing would reverse its effect; run \
         `squorum cluster rebalance pause` first"
    )]
    Unbalances,
}

/// Returns the change that moves the replica of `id` on `from` to `to`, if that is safe and the
/// planner would not respond with additional moves.
pub fn manual_move(
    membership: &ClusterMembership,
    observed: &Observations,
    id: GroupId,
    from: NodeId,
    to: NodeId,
) -> Result<PlacementChange, MoveRejection> {
    let placement = &membership.placement;
    let placed = placement.group(id);
    let placed = placed.ok_or(PlacementRejection::NoSuchGroup(id))?;
    let (layout, group) = (Layout::new(membership, placement, observed), id.0 as usize);
    let position = |node| {
        let position = layout.position(node);
        position.ok_or(PlacementRejection::NoSuchMember(node))
    };
    let destination = position(to)?;
    let target = layout.swapped(group, position(from)?, destination);
    let (node, current) = (&layout.nodes[destination], &layout.groups[group]);
    let has_space = group == META || node.has_space(REPAIR_PERCENT_MAX, current.bytes);
    let keeps_zones = layout.zones.excess(&target) <= layout.zones.excess(&current.target);
    let checks = [
        (placed.is_settled(), MoveRejection::IsMoving(id)),
        (
            placed.target.contains(&from),
            MoveRejection::NotAVoter(id, from),
        ),
        (
            !placed.target.contains(&to),
            MoveRejection::AlreadyAVoter(id, to),
        ),
        (node.stays, MoveRejection::Leaving(to)),
        (node.is_up, MoveRejection::Down(to)),
        (!node.is_standby, MoveRejection::Standby(to)),
        (
            !node.has_stop_permit,
            PlacementRejection::StopPermit(to).into(),
        ),
        (!layout.is_busy(group, destination), MoveRejection::Busy(to)),
        (has_space, MoveRejection::NoSpace(to)),
        (
            layout.has_majority(group, &current.target),
            MoveRejection::NoMajority(id),
        ),
        (keeps_zones, MoveRejection::Zone(id)),
    ];
    if let Some((_, rejection)) = checks.into_iter().find(|(holds, _)| !holds) {
        return Err(rejection);
    }
    let change = PlacementChange::Move(vec![GroupMove {
        group: id,
        version: placed.version,
        target: layout.ids(&target),
        leader: placed.leader.map(|it| if it == from { to } else { it }),
    }]);
    let mut after = membership.clone();
    (change.clone()).change(&mut after, observed.initial_shard_count)?;
    if forecast(&after, observed).moves.len() > forecast(membership, observed).moves.len() {
        return Err(MoveRejection::Unbalances);
    }
    Ok(change)
}
