//! Plans the changes that bring each Raft group in line with the cluster membership.
//!
//! 1. A node becomes a voter only after it has replicated nearly all of the log, so a change never
//!    stalls the group.
//! 2. The voters change only if a majority of the new voters is alive and caught up, so a change
//!    never causes a loss of quorum.
//! 3. A replacement and the member that it replaces are swapped in a single change.
//! 4. A leader is never removed. It must transfer its leadership first.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt;

use squorum_types::{GroupId, GroupMembership, NodeId};

use crate::command::AdvanceMember;
use crate::membership::{ClusterMembership, Member, MemberState};

/// Maximum number of entries by which a learner can lag when it is promoted to voter. Some lag must
/// be allowed, because entries are always in flight.
const LAG_ENTRIES_MAX: u64 = 1_000;

/// The state of a Raft group, as observed by its leader.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ObservedGroup {
    pub leader: NodeId,
    /// The latest membership in the group's log.
    pub membership: GroupMembership,
    /// Whether `membership` has been committed.
    pub is_committed: bool,
    pub last_log_index: u64,
    /// The index of the last entry that each follower or learner is known to have replicated.
    pub matched_indexes: BTreeMap<NodeId, u64>,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub enum MembershipChange {
    AddLearners(BTreeSet<NodeId>),
    RemoveLearners(BTreeSet<NodeId>),
    /// Replaces the set of voters. Current voters that are not in the new set leave the group.
    SetVoters(BTreeSet<NodeId>),
}

impl fmt::Display for MembershipChange {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let (what, nodes) = match self {
            MembershipChange::AddLearners(nodes) => ("add learners", nodes),
            MembershipChange::RemoveLearners(nodes) => ("remove learners", nodes),
            MembershipChange::SetVoters(nodes) => ("set voters to", nodes),
        };
        f.write_str(what)?;
        nodes.iter().try_for_each(|node| write!(f, " {node}"))
    }
}

/// Returns the next membership change that the group's leader should make, if any.
///
/// `ready` contains the nodes, including the leader, that are alive and have durably recorded that
/// they are members.
pub fn membership_change(
    membership: &ClusterMembership,
    group: &ObservedGroup,
    ready: &BTreeSet<NodeId>,
) -> Option<MembershipChange> {
    if !group.is_committed {
        return None;
    }
    let GroupMembership {
        voters, learners, ..
    } = &group.membership;
    let candidates = membership.members.iter().map(|member| member.node);
    let target: BTreeSet<NodeId> = candidates
        .filter(|node| should_vote(membership, group, ready, *node))
        .collect();
    let up = |nodes: &BTreeSet<NodeId>| nodes.intersection(ready).count();
    let has_quorum = |nodes: &BTreeSet<NodeId>| up(nodes) > nodes.len() / 2;
    if (target != *voters || group.membership.is_joint) && has_quorum(&target) {
        return Some(MembershipChange::SetVoters(target));
    }
    // If the group is in joint consensus, a change of voters is still in progress. Any other
    // membership change needs a quorum of the new voters as well, so we must wait.
    if group.membership.is_joint {
        return None;
    }
    let wanted = membership.members.iter().filter(|member| {
        let replacement = replacement(membership, member.node);
        is_participant(member) && replacement.is_none_or(|node| !voters.contains(&node))
    });
    let wanted: BTreeSet<NodeId> = wanted.map(|member| member.node).collect();
    let missing: BTreeSet<NodeId> = wanted
        .iter()
        .filter(|node| !voters.contains(node) && !learners.contains(node))
        .copied()
        .collect();
    if !missing.is_empty() {
        return Some(MembershipChange::AddLearners(missing));
    }
    let surplus: BTreeSet<NodeId> = learners.difference(&wanted).copied().collect();
    (!surplus.is_empty()).then_some(MembershipChange::RemoveLearners(surplus))
}

fn is_participant(member: &Member) -> bool {
    matches!(member.state, MemberState::Joining | MemberState::Active)
}

/// Returns the node that is catching up to replace `node`, if any.
fn replacement(membership: &ClusterMembership, node: NodeId) -> Option<NodeId> {
    let replacement = membership.replacement_of(node);
    let replacement = replacement.filter(|other| other.state == MemberState::Joining);
    replacement.map(|other| other.node)
}

fn should_vote(
    membership: &ClusterMembership,
    group: &ObservedGroup,
    ready: &BTreeSet<NodeId>,
    node: NodeId,
) -> bool {
    let votes = group.membership.voters.contains(&node);
    if node == group.leader {
        return votes;
    }
    let may_vote = |node: NodeId| {
        group.membership.voters.contains(&node)
            || (ready.contains(&node) && is_caught_up(group, node))
    };
    match membership.member(node) {
        Some(member) if is_participant(member) => {
            may_vote(node) && !replacement(membership, node).is_some_and(may_vote)
        }
        _ => false,
    }
}

pub(super) fn is_caught_up(group: &ObservedGroup, node: NodeId) -> bool {
    let matched = group.matched_indexes.get(&node);
    matched.is_some_and(|matched| matched + LAG_ENTRIES_MAX >= group.last_log_index)
}

/// Looks for a member that is ready to move to its next state, and returns the command that moves
/// it.
///
/// `groups` contains the committed membership of each group that has a known leader. `responding`
/// contains the nodes that have learned of their admission. We can recognize these nodes because
/// they identify themselves as members in their responses.
pub fn next_step(
    membership: &ClusterMembership,
    groups: &BTreeMap<GroupId, GroupMembership>,
    group_count: usize,
    responding: &BTreeSet<NodeId>,
) -> Option<AdvanceMember> {
    let in_all_groups = |condition: &dyn Fn(&GroupMembership) -> bool| {
        groups.len() == group_count
            && groups
                .values()
                .all(|group| !group.is_joint && condition(group))
    };
    let is_out = |group: &GroupMembership, node: NodeId| {
        !group.voters.contains(&node) && !group.learners.contains(&node)
    };
    let can_advance = |member: &&Member| match member.state {
        MemberState::Admitted => responding.contains(&member.node),
        MemberState::Joining => in_all_groups(&|group| {
            let replaced = member.replaces;
            group.voters.contains(&member.node) && replaced.is_none_or(|node| is_out(group, node))
        }),
        MemberState::Leaving => in_all_groups(&|group| is_out(group, member.node)),
        MemberState::Active => false,
    };
    let member = membership.members.iter().find(can_advance)?;
    Some(AdvanceMember {
        node: member.node,
        from: member.state,
    })
}

#[cfg(test)]
#[path = "membership_test.rs"]
mod tests;
