//! Determines how much of a cluster's data the survivors cover.

use std::collections::BTreeSet;

use squorum_management::backup::salvage::{Salvaged, SalvagedGroup};
use squorum_meta::ClusterMembership;
use squorum_types::{GroupId, NodeId};

/// Returns the groups that may have held data. A shard that was never opened has none.
fn used_groups(salvaged: &Salvaged) -> impl Iterator<Item = (GroupId, &SalvagedGroup)> {
    let placement = &salvaged.membership.placement;
    let groups = (0..).map(GroupId).zip(&salvaged.groups);
    groups.filter(move |(id, _)| {
        let placed = placement.group(*id);
        placed.is_none_or(|group| group.is_open)
    })
}

pub(super) fn missing_shards(salvaged: &Salvaged) -> Vec<String> {
    let missing = used_groups(salvaged).filter(|(_, group)| group.survivor.is_none());
    missing.map(|(id, _)| id.to_string()).collect()
}

/// Returns `true` if the survivors have every acknowledged write. `intact_node` returns the ID of the
/// survivor with the given index, unless its log was skipped.
pub(super) fn has_every_write(
    salvaged: &Salvaged,
    intact_node: impl Fn(usize) -> Option<NodeId>,
) -> bool {
    used_groups(salvaged).all(|(id, group)| {
        let intact = group
            .current_survivors
            .iter()
            .filter_map(|it| intact_node(*it));
        meets_every_majority(&salvaged.membership, id, &intact.collect())
    })
}

/// Returns `true` if every majority of the group includes one of `survivors`. During a move, either
/// the old or the new voters may have been in charge.
fn meets_every_majority(
    membership: &ClusterMembership,
    group: GroupId,
    survivors: &BTreeSet<NodeId>,
) -> bool {
    let meets =
        |voters: &BTreeSet<NodeId>| voters.difference(survivors).count() * 2 <= voters.len();
    membership.placement.group(group).is_some() && membership.voter_sets(group).all(|it| meets(&it))
}

#[cfg(test)]
mod tests {
    use squorum_meta::{Placement, ReplicationFactor};

    use super::*;

    #[test]
    fn a_moving_shard_needs_survivors_among_its_old_and_its_new_voters() {
        let nodes = |ids: &[u64]| BTreeSet::from_iter(ids.iter().copied().map(NodeId));
        let mut placement = Placement::everywhere(ReplicationFactor::Three, &nodes(&[1, 2, 3]), 1);
        placement.groups[1].move_to(nodes(&[2, 3, 4]), None);
        let membership = ClusterMembership {
            placement,
            ..Default::default()
        };
        let meets = |group, ids| meets_every_majority(&membership, GroupId(group), &nodes(ids));
        assert!(meets(0, &[1, 2]) && meets(1, &[2, 3]));
        assert!(!meets(1, &[1, 2]) && !meets(0, &[1, 4, 5, 6]));
    }
}
