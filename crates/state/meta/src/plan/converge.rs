//! Plans the steps that bring a Raft group to the target of its placement.
//!
//! 1. The voters change only when every node that the move adds is alive and has nearly caught up.
//!    All of them are then promoted in the same change that removes the old ones, so the number of
//!    voters in a zone never exceeds that of the old or the new placement.
//! 2. The voters change only if a majority of the new voters is alive.
//! 3. A leader is never removed. It transfers its leadership first.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt;

use squorum_types::{GroupId, GroupMembership, NodeId};

use crate::command::AdvanceMember;
use crate::{ClusterMembership, GroupPlacement, Member, MemberState};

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

/// The next thing that the leader of a group should do.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Step {
    Change(MembershipChange),
    TransferLeadership(NodeId),
    /// The group has reached the target of this version, which the leader should report.
    Settle {
        version: u64,
    },
}

/// Returns the next step for the leader of group `id`, if any.
///
/// `ready` contains the nodes, including the leader, that are alive and have durably recorded that
/// they are members.
pub fn group_step(
    membership: &ClusterMembership,
    id: GroupId,
    group: &ObservedGroup,
    ready: &BTreeSet<NodeId>,
) -> Option<Step> {
    let placed = membership
        .placement
        .group(id)
        .filter(|_| group.is_committed)?;
    if let Some(step) = change_voters(placed, group, ready) {
        return Some(step);
    }
    let GroupMembership {
        voters,
        learners,
        is_joint,
    } = &group.membership;
    // Any other change would need a quorum of both sets of voters, which may not exist.
    if *is_joint {
        return None;
    }
    let wanted = match id {
        GroupId::META => {
            let members = membership.members.iter();
            let members = members.filter(|member| member.state != MemberState::Admitted);
            members.map(|member| member.node).collect()
        }
        _ => placed.target.clone(),
    };
    let (missing, surplus) = (&(&wanted - voters) - learners, learners - &wanted);
    if !missing.is_empty() {
        Some(Step::Change(MembershipChange::AddLearners(missing)))
    } else if !surplus.is_empty() {
        Some(Step::Change(MembershipChange::RemoveLearners(surplus)))
    } else {
        let version = placed.version;
        (*voters == placed.target && !placed.is_settled()).then_some(Step::Settle { version })
    }
}

fn change_voters(
    placed: &GroupPlacement,
    group: &ObservedGroup,
    ready: &BTreeSet<NodeId>,
) -> Option<Step> {
    let (target, leader) = (&placed.target, group.leader);
    let GroupMembership {
        voters, is_joint, ..
    } = &group.membership;
    let is_healthy = |node: &NodeId| {
        // A node that once deleted this replica does not vote until it has passed `settled_index`.
        let has_settled = group.matched_indexes.get(node) >= Some(&placed.settled_index);
        ready.contains(node) && is_caught_up(group, *node) && has_settled
    };
    // A canceled move may have removed a voter that the placement still lists. If that node is down,
    // the next move must not wait for it, because the planner replaces it only after that move.
    let is_absent_replica = |node: &NodeId| {
        *target != placed.replicas
            && placed.replicas.contains(node)
            && group.membership.learners.contains(node)
            && !ready.contains(node)
    };
    let mut promoted = target.difference(voters);
    let can_promote = promoted.all(|node| is_healthy(node) || is_absent_replica(node));
    let mut wanted = if can_promote {
        target.clone()
    } else if *is_joint {
        // The target changed in the middle of a change. Leave the joint configuration first.
        voters & &(ready | target)
    } else {
        return None;
    };
    if !is_joint && !target.contains(&leader) {
        let mut successors = placed.leader.iter().chain(target);
        if let Some(next) = successors.find(|it| voters.contains(it) && is_healthy(it)) {
            return Some(Step::TransferLeadership(*next));
        }
    }
    wanted.insert(leader);
    let has_quorum = wanted.intersection(ready).count() > wanted.len() / 2;
    let is_change = wanted != *voters || *is_joint;
    (is_change && has_quorum).then_some(Step::Change(MembershipChange::SetVoters(wanted)))
}

fn is_caught_up(group: &ObservedGroup, node: NodeId) -> bool {
    let matched = group.matched_indexes.get(&node);
    matched.is_some_and(|matched| matched + LAG_ENTRIES_MAX >= group.last_log_index)
}

/// Returns the command that moves a member to its next state, if one is ready for it. `responding`
/// contains the nodes that have learned of their admission.
///
/// A member has joined once it replicates the metadata group, whose committed configuration is
/// `meta`. The planner gives it shards afterwards. A member has left once no group needs it.
pub fn next_step(
    membership: &ClusterMembership,
    meta: &ObservedGroup,
    responding: &BTreeSet<NodeId>,
    ready: &BTreeSet<NodeId>,
) -> Option<AdvanceMember> {
    let placement = &membership.placement;
    let can_advance = |member: &&Member| match member.state {
        MemberState::Admitted => responding.contains(&member.node),
        MemberState::Joining => {
            ready.contains(&member.node)
                && is_caught_up(meta, member.node)
                && member.replaces.is_none_or(|old| !placement.is_holder(old))
        }
        MemberState::Leaving => !placement.is_holder(member.node),
        MemberState::Active => false,
    };
    let member = membership.members.iter().find(can_advance)?;
    Some(AdvanceMember {
        node: member.node,
        from: member.state,
    })
}

#[cfg(test)]
#[path = "converge_test.rs"]
mod tests;
