//! Decides whether a member can leave the cluster.

use std::collections::BTreeSet;

use squorum_meta::{ClusterMembership, MemberState};
use squorum_types::{GroupId, NodeId};

use super::members::AdministrationError;

/// Rejects the departure of an active member if it would lower the number of replicas.
pub(super) fn check_replication_factor(
    membership: &ClusterMembership,
    leaving: NodeId,
) -> Result<(), AdministrationError> {
    // Count the members that remain once all changes are complete.
    let remaining = membership.members.iter().filter(|member| {
        let is_replacement = member.replaces.is_some_and(|node| node != leaving);
        member.node != leaving && member.state != MemberState::Leaving && !is_replacement
    });
    let (remaining, factor) = (remaining.count(), membership.placement.factor().get());
    // The last member is rejected later, because it can never leave.
    match membership.active().any(|it| it == leaving) && (1..factor).contains(&remaining) {
        true => Err(AdministrationError::TooFewMembers { factor, remaining }),
        false => Ok(()),
    }
}

/// Checks that each group in which `leaving` votes has the running majorities that it needs to move
/// that replica. A departure must not start if it could not finish.
pub(super) fn check_departure(
    membership: &ClusterMembership,
    leaving: NodeId,
    running: &BTreeSet<NodeId>,
) -> Result<(), AdministrationError> {
    // Returns the voters that are down, if there are too many of them.
    let lacks_majority = |voters: &BTreeSet<NodeId>| {
        let down = Vec::from_iter(voters.difference(running).copied());
        Some(down).filter(|down| !down.is_empty() && 2 * down.len() >= voters.len())
    };
    let groups = membership.placement.iter();
    for (group, _) in groups.filter(|(_, it)| it.is_open && it.replicas.contains(&leaving)) {
        let voters = membership.voters(group);
        match lacks_majority(&voters) {
            Some(down) if group == GroupId::META => {
                return Err(AdministrationError::WouldLoseMajority(down));
            }
            Some(down) => {
                let node = leaving;
                return Err(AdministrationError::ShardUnavailable { node, group, down });
            }
            None => {}
        }
        // If no other member can take over the replica, the group shrinks.
        if membership.active().all(|it| voters.contains(&it)) {
            let remaining = voters.iter().copied().filter(|it| *it != leaving);
            if let Some(down) = lacks_majority(&remaining.collect()) {
                return Err(AdministrationError::WouldLoseMajority(down));
            }
        }
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use squorum_meta::{GroupPlacement, Member, Placement, ReplicationFactor};

    use super::*;

    /// Returns the error for the departure of node 1, or an empty string if it may leave.
    fn check(count: u64, groups: &[[u64; 3]], down: &[u64]) -> String {
        let nodes = (1..=count).map(NodeId);
        let groups = groups
            .iter()
            .map(|it| GroupPlacement::on(it.map(NodeId).into()));
        let members = nodes
            .clone()
            .map(|node| Member::active(node, String::new()));
        let membership = ClusterMembership {
            members: members.collect(),
            placement: Placement {
                replication_factor: Some(ReplicationFactor::Three),
                is_paused: false,
                groups: groups.collect(),
            },
            ..ClusterMembership::default()
        };
        let running = nodes.filter(|node| !down.contains(&node.0)).collect();
        let result = check_departure(&membership, NodeId(1), &running);
        result.err().map(|it| it.to_string()).unwrap_or_default()
    }

    #[test]
    fn only_the_groups_of_the_leaving_member_need_a_majority() {
        let groups = [[2, 3, 4], [1, 2, 5], [5, 6, 7]];
        assert_eq!(check(7, &groups, &[5, 6, 7]), "");
        assert_eq!(check(7, &groups, &[1, 6, 7]), "");
        assert!(check(7, &groups, &[1, 5]).starts_with("shard-0 has no running majority"));
    }

    #[test]
    fn a_group_that_shrinks_needs_a_majority_of_its_remaining_voters() {
        assert_eq!(check(3, &[[1, 2, 3]], &[1]), "");
        assert_eq!(check(4, &[[1, 2, 3]], &[3]), "");
        assert!(check(3, &[[1, 2, 3]], &[3]).contains("would have no running majority"));
    }
}
