//! Decides which member should lead each Raft group.

use std::collections::BTreeMap;

use squorum_types::{GroupId, NodeId};

use crate::{ClusterMembership, Placement};

/// How long a member must have been reachable and caught up before we transfer leadership to it.
/// Every transfer briefly pauses clients, so we avoid transferring to an unstable member.
pub const STEADY_MS_MIN: u64 = 5_000;

/// Maximum number of entries by which a candidate can lag behind the most up-to-date candidate and
/// still be chosen as the next leader. The candidate receives the missing entries before leadership
/// is transferred.
const SUCCESSOR_LAG_MAX: u64 = 64;

/// A group that this node leads, and the state of its followers.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct LedGroup {
    pub group: GroupId,
    /// How long each member has been continuously reachable and caught up. Members that are
    /// unreachable or lagging are omitted.
    pub steady_ms: BTreeMap<NodeId, u64>,
}

impl LedGroup {
    fn is_steady(&self, member: NodeId) -> bool {
        let steady_ms = self.steady_ms.get(&member);
        steady_ms.is_some_and(|ms| *ms >= STEADY_MS_MIN)
    }
}

/// A member that could take over as leader.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Candidate {
    pub node: NodeId,
    /// The index of the last entry that is known to be replicated to the member.
    pub matched_index: u64,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Transfer {
    pub group: GroupId,
    pub to: NodeId,
}

/// Returns the members that are eligible to lead groups, sorted by ID. Members that are being
/// replaced are excluded, unless there are no other active members.
pub fn leaders(membership: &ClusterMembership) -> Vec<NodeId> {
    let staying = membership.active();
    let staying: Vec<_> = staying
        .filter(|node| membership.replacement_of(*node).is_none())
        .collect();
    if staying.is_empty() {
        return membership.active().collect();
    }
    staying
}

/// Returns the member that should lead `group` when the cluster is healthy. Groups are spread
/// evenly across the members.
///
/// `members` must be sorted by ID, so that every node computes the same result.
pub fn preferred_leader(group: GroupId, members: &[NodeId]) -> Option<NodeId> {
    let index = (group.0 as usize).checked_rem(members.len())?;
    members.get(index).copied()
}

/// Decides which of the groups that `node` leads should be transferred to another member.
///
/// A group moves to its preferred leader once that member is stable, and otherwise keeps its
/// current leader. Groups for which the placement names no leader are spread evenly. If `node` is
/// not in `members` because it is about to leave, it transfers its groups to any stable member.
///
/// Leadership goes only to nodes that vote both before and after the group's current move. A leader
/// that is copying the group to a new replica keeps it, because its successor would have to start
/// the copy again.
pub fn leader_transfers(
    node: NodeId,
    members: &[NodeId],
    placement: &Placement,
    led: &[LedGroup],
) -> Vec<Transfer> {
    let transfers = led.iter().filter_map(|led| {
        let (group, placed) = (led.group, placement.group(led.group)?);
        let is_copying = !placed.target.is_subset(&placed.replicas);
        if is_copying && members.contains(&node) {
            return None;
        }
        let voters = placed.target.intersection(&placed.replicas).copied();
        let voters = Vec::from_iter(voters.filter(|it| members.contains(it)));
        let steady = voters
            .iter()
            .copied()
            .filter(|it| *it != node && led.is_steady(*it));
        let steady: Vec<_> = steady.collect();
        let stays = members.contains(&node) && placed.target.contains(&node);
        let even = preferred_leader(group, &voters).filter(|_| stays);
        let preferred = placed
            .leader
            .or(even)
            .filter(|leader| steady.contains(leader));
        let to = preferred.or_else(|| preferred_leader(group, &steady).filter(|_| !stays))?;
        Some(Transfer { group, to })
    });
    transfers.collect()
}

/// Chooses a new leader for `group` when the current leader is shutting down. Only the most
/// up-to-date candidates are considered. We use the group ID to pick one of them, so that the
/// node's groups do not all move to the same member.
pub fn successor(group: GroupId, candidates: &[Candidate]) -> Option<NodeId> {
    let furthest = candidates.iter().map(|c| c.matched_index).max()?;
    let near = candidates.iter();
    let near = near.filter(|c| c.matched_index + SUCCESSOR_LAG_MAX >= furthest);
    let mut near: Vec<_> = near.map(|candidate| candidate.node).collect();
    near.sort_unstable();
    preferred_leader(group, &near)
}

#[cfg(test)]
mod tests {
    use super::*;

    const MEMBERS: [NodeId; 3] = [NodeId(10), NodeId(20), NodeId(30)];

    fn derived() -> Placement {
        Placement::everywhere(None, &MEMBERS.into(), 8)
    }

    fn steady(nodes: impl IntoIterator<Item = (u64, u64)>) -> BTreeMap<NodeId, u64> {
        let nodes = nodes.into_iter();
        nodes.map(|(node, ms)| (NodeId(node), ms)).collect()
    }

    /// Checks that when all members are stable, a single set of transfers moves every group to its
    /// preferred leader. The groups should then be spread as evenly as possible, with no further
    /// transfers planned.
    #[test]
    fn leadership_converges_to_a_balanced_state() {
        for member_count in 1..=3 {
            let members = &MEMBERS[..member_count];
            let mut leaders: BTreeMap<_, _> = (0..9)
                .map(|group| (GroupId(group), members[(group as usize / 2) % member_count]))
                .collect();
            let plan = |leaders: &BTreeMap<GroupId, NodeId>, node| {
                let led = leaders.iter().filter(|(_, leader)| **leader == node);
                let led = led.map(|(group, _)| LedGroup {
                    group: *group,
                    steady_ms: steady(members.iter().map(|m| (m.0, STEADY_MS_MIN))),
                });
                leader_transfers(node, members, &derived(), &led.collect::<Vec<_>>())
            };
            let transfers: Vec<_> = members
                .iter()
                .flat_map(|node| plan(&leaders, *node))
                .collect();
            for transfer in transfers {
                leaders.insert(transfer.group, transfer.to);
            }
            for node in members {
                assert_eq!(plan(&leaders, *node), []);
                let share = leaders.values().filter(|leader| *leader == node).count();
                assert_eq!(
                    share,
                    9 / member_count + usize::from(9 % member_count != 0 && *node == members[0])
                );
            }
        }
    }

    #[test]
    fn a_recently_recovered_member_receives_no_leadership() {
        let led = |steady_ms| {
            [LedGroup {
                group: GroupId(2),
                steady_ms,
            }]
        };
        let plan = |steady_ms| leader_transfers(NodeId(10), &MEMBERS, &derived(), &led(steady_ms));
        assert_eq!(plan(steady([(20, 9_999)])), []);
        assert_eq!(plan(steady([(20, 9_999), (30, STEADY_MS_MIN - 1)])), []);
        let to = NodeId(30);
        let group = GroupId(2);
        assert_eq!(
            plan(steady([(30, STEADY_MS_MIN)])),
            [Transfer { group, to }]
        );
    }

    #[test]
    fn a_leaving_node_does_not_wait_for_the_preferred_leader() {
        let led = |steady_ms| {
            [LedGroup {
                group: GroupId(1),
                steady_ms,
            }]
        };
        let members = &MEMBERS[..2];
        let plan = |steady_ms| leader_transfers(NodeId(30), members, &derived(), &led(steady_ms));
        let to = |node| {
            vec![Transfer {
                group: GroupId(1),
                to: NodeId(node),
            }]
        };
        assert_eq!(
            plan(steady([(10, STEADY_MS_MIN), (20, STEADY_MS_MIN)])),
            to(20)
        );
        assert_eq!(plan(steady([(10, STEADY_MS_MIN)])), to(10));
        assert_eq!(plan(steady([(10, 1)])), []);
    }

    #[test]
    fn a_placed_group_goes_only_to_voters_in_its_target() {
        let members = [10, 20, 30, 40].map(NodeId);
        let (all, others) = (&members[..], &members[1..]);
        let led = [LedGroup {
            group: GroupId(1),
            steady_ms: steady([20, 30, 40].map(|node| (node, STEADY_MS_MIN))),
        }];
        let plan = |members, target: [u64; 3], leader| {
            let factor = crate::ReplicationFactor::Three;
            let mut placement = Placement::everywhere(factor, &MEMBERS.into(), 1);
            placement.groups[1].move_to(target.map(NodeId).into(), Some(NodeId(leader)));
            let transfers = leader_transfers(NodeId(10), members, &placement, &led);
            transfers.first().map(|transfer| transfer.to.0)
        };
        assert_eq!(plan(all, [10, 20, 30], 10), None);
        assert_eq!(plan(all, [10, 20, 30], 20), Some(20));
        // Node 40 is receiving its copy, which only a node that must not lead interrupts.
        assert_eq!(plan(all, [10, 20, 40], 20), None);
        assert_eq!(plan(all, [20, 30, 40], 40), None);
        assert_eq!(plan(others, [20, 30, 40], 40), Some(30));
    }

    #[test]
    fn groups_are_spread_over_the_most_up_to_date_successors() {
        let candidates = |second, third| {
            [(20, second), (30, third)].map(|(node, matched_index)| Candidate {
                node: NodeId(node),
                matched_index,
            })
        };
        let successors = |candidates: &[Candidate]| {
            let groups = (0..4).map(|group| successor(GroupId(group), candidates));
            groups
                .map(|node| node.map_or(0, |node| node.0))
                .collect::<Vec<_>>()
        };
        assert_eq!(successors(&candidates(1000, 940)), [20, 30, 20, 30]);
        assert_eq!(successors(&candidates(1000, 900)), [20; 4]);
        assert_eq!(successors(&candidates(0, 1000)), [30; 4]);
        assert_eq!(successors(&candidates(7, 7)[..1]), [20; 4]);
        assert_eq!(successors(&[]), [0; 4]);
    }
}
