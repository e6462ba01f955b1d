//! Predicts all remaining moves by running the planner on a copy of the membership.

use squorum_types::GroupId;

use super::{MoveReason, Observations, Obstacle, PlannedMove, rebalance};
use crate::{ClusterMembership, Placement};

/// Maximum number of plans in a forecast. One node can need a plan for each shard, several times
/// over.
const ROUNDS_MAX: usize = 2_048;

/// The moves that the planner would make if every move succeeded and nothing else changed.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Forecast {
    /// The moves of replicas, in order. Moves that are already in progress are not included.
    pub moves: Vec<PlannedMove>,
    /// The groups that would still need a repair or a drain at the end.
    pub blocked: Vec<(GroupId, Obstacle)>,
    /// The placement at the end.
    pub placement: Placement,
}

pub fn forecast(membership: &ClusterMembership, observed: &Observations) -> Forecast {
    let (mut membership, mut observed) = (membership.clone(), observed.clone());
    let mut forecast = Forecast::default();
    for _ in 0..ROUNDS_MAX {
        let plan = rebalance(&membership, &observed);
        let mut has_changed = false;
        for change in plan.changes() {
            let result = change.change(&mut membership, observed.initial_shard_count);
            has_changed |= result.is_ok();
        }
        let moves = plan.moves.into_iter();
        (forecast.moves).extend(moves.filter(|it| it.reason != MoveReason::Leader));
        forecast.blocked = plan.blocked;
        has_changed |= finish_moves(&mut membership.placement, &mut observed, |_| true);
        if !has_changed {
            break;
        }
    }
    forecast.placement = membership.placement;
    forecast
}

/// Settles and opens the selected groups, if they have a running majority, and updates the disks.
/// Returns `true` if anything changed.
pub(super) fn finish_moves(
    placement: &mut Placement,
    observed: &mut Observations,
    mut is_selected: impl FnMut(GroupId) -> bool,
) -> bool {
    let mut has_changed = false;
    for (id, group) in (0..).map(GroupId).zip(&mut placement.groups) {
        if (group.is_settled() && group.is_open) || !is_selected(id) {
            continue;
        }
        let can_finish = [&group.replicas, &group.target].iter().all(|voters| {
            let nodes = voters.iter().filter_map(|node| observed.nodes.get(node));
            2 * nodes.filter(|node| node.is_up).count() > voters.len()
        });
        if !can_finish {
            continue;
        }
        let bytes = id.shard().and_then(|it| observed.shard_bytes.get(&it));
        let bytes = bytes.copied().unwrap_or(0);
        for node in group.target.symmetric_difference(&group.replicas) {
            if let Some(disk) = observed.nodes.get_mut(node).and_then(|it| it.disk.as_mut()) {
                disk.used_bytes = match group.target.contains(node) {
                    true => disk.used_bytes.saturating_add(bytes),
                    false => disk.used_bytes.saturating_sub(bytes),
                };
            }
        }
        group.settle(group.settled_index);
        (group.is_open, has_changed) = (true, true);
    }
    has_changed
}
