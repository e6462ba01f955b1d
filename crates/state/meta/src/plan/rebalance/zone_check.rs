//! Checks the current placement against the zone rule.

use std::collections::BTreeSet;

use squorum_types::GroupId;

use super::zones::Zones;
use crate::{ClusterMembership, Member, MemberState};

/// The result of checking the voters of every group against the zone rule.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct ZoneCheck {
    /// The number of different zones of the members that stay in the cluster.
    pub zone_count: usize,
    /// The groups that have more voters in one zone than necessary.
    pub concentrated: Vec<GroupId>,
    /// The groups that cannot follow the rule, because some zones have too few members.
    pub unsatisfiable: Vec<GroupId>,
}

pub fn check_zones(membership: &ClusterMembership) -> ZoneCheck {
    let stays = |member: &Member| {
        member.state != MemberState::Leaving && membership.replacement_of(member.node).is_none()
    };
    let members = membership.members.iter();
    let zones = Zones::new(members.clone().map(|it| (it.zone.as_str(), stays(it))));
    let named = members
        .clone()
        .filter(|it| stays(it) && !it.zone.is_empty());
    let mut check = ZoneCheck {
        zone_count: BTreeSet::from_iter(named.map(|it| &it.zone)).len(),
        ..ZoneCheck::default()
    };
    for (group, placed) in membership.placement.iter() {
        let voters = members.clone().enumerate();
        let voters = voters.filter(|(_, member)| placed.replicas.contains(&member.node));
        let voters = Vec::from_iter(voters.map(|(position, _)| position));
        // A group has another size only temporarily, or because the cluster is too small.
        if !matches!(voters.len(), 3 | 5) {
            continue;
        }
        let unavoidable = zones.unavoidable_excess(voters.len());
        if zones.excess(&voters) > unavoidable {
            check.concentrated.push(group);
        } else if unavoidable > 0 {
            check.unsatisfiable.push(group);
        }
    }
    check
}
