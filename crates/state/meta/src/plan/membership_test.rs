use squorum_types::{NodeId, Random};

use super::*;

const LAST: u64 = 50_000;

fn nodes(ids: impl IntoIterator<Item = u64>) -> BTreeSet<NodeId> {
    ids.into_iter().map(NodeId).collect()
}

fn member(node: u64, state: MemberState) -> Member {
    Member {
        state,
        ..Member::active(NodeId(node), format!("{node}:9326"))
    }
}

/// Returns a membership in which nodes 1 to 3 are active, unless `others` overrides them.
fn membership(others: impl IntoIterator<Item = Member>) -> ClusterMembership {
    let mut membership = ClusterMembership::default();
    for node in 1..=3 {
        membership.insert(member(node, MemberState::Active));
    }
    for other in others {
        membership
            .members
            .retain(|member| member.node != other.node);
        membership.insert(other);
    }
    membership
}

fn replacing(node: u64, replaced: u64, state: MemberState) -> Member {
    Member {
        replaces: Some(NodeId(replaced)),
        ..member(node, state)
    }
}

/// Builds a group in which node 1 is the leader and every replica is caught up.
fn group(
    voters: impl IntoIterator<Item = u64>,
    learners: impl IntoIterator<Item = u64>,
) -> ObservedGroup {
    let (voters, learners) = (nodes(voters), nodes(learners));
    let others = voters.iter().chain(&learners);
    ObservedGroup {
        leader: NodeId(1),
        is_committed: true,
        last_log_index: LAST,
        matched_indexes: others.map(|node| (*node, LAST)).collect(),
        membership: GroupMembership {
            voters,
            learners,
            is_joint: false,
        },
    }
}

#[test]
fn a_joining_node_is_a_learner_until_it_catches_up() {
    let membership = membership([member(4, MemberState::Joining)]);
    let ready = nodes(1..=4);
    let plan = |group| membership_change(&membership, &group, &ready);
    let learns = MembershipChange::AddLearners(nodes([4]));
    assert_eq!(plan(group(1..=3, [])), Some(learns));
    let mut far = group(1..=3, [4]);
    far.matched_indexes.insert(NodeId(4), 10);
    assert_eq!(plan(far), None);
    let votes = MembershipChange::SetVoters(nodes(1..=4));
    assert_eq!(plan(group(1..=3, [4])), Some(votes.clone()));
    assert_eq!(plan(group(1..=4, [])), None);
    let mut uncommitted = group(1..=3, [4]);
    uncommitted.is_committed = false;
    assert_eq!(plan(uncommitted), None);
    let mut half_done = group(1..=4, []);
    half_done.membership.is_joint = true;
    assert_eq!(plan(half_done), Some(votes));
    // Node 4 is not promoted until it has durably recorded that it is a member.
    let group = group(1..=3, [4]);
    assert_eq!(membership_change(&membership, &group, &nodes(1..=3)), None);
}

#[test]
fn a_replacement_is_swapped_in_with_one_change() {
    let membership = membership([replacing(4, 3, MemberState::Joining)]);
    let ready = nodes([1, 2, 4]);
    let changed = membership_change(&membership, &group(1..=3, [4]), &ready);
    let in_its_place = MembershipChange::SetVoters(nodes([1, 2, 4]));
    assert_eq!(changed, Some(in_its_place));
    assert_eq!(
        membership_change(&membership, &group([1, 2, 4], []), &ready),
        None
    );
    // The member that is being replaced may still be alive, and may even be the leader.
    let mut led = group(1..=3, [4]);
    led.leader = NodeId(3);
    let beside = MembershipChange::SetVoters(nodes(1..=4));
    let changed = membership_change(&membership, &led, &nodes(1..=4));
    assert_eq!(changed, Some(beside));
}

#[test]
fn a_leaving_member_is_removed_unless_it_is_the_leader() {
    let membership = membership([member(3, MemberState::Leaving)]);
    let without = Some(MembershipChange::SetVoters(nodes([1, 2])));
    let mut group = group(1..=3, []);
    assert_eq!(
        membership_change(&membership, &group, &nodes(1..=3)),
        without
    );
    group.leader = NodeId(3);
    assert_eq!(membership_change(&membership, &group, &nodes(1..=3)), None);
    // A learner that is leaving the cluster is removed from the group.
    let gone = self::group([1, 2], [3]);
    let dropped = Some(MembershipChange::RemoveLearners(nodes([3])));
    assert_eq!(
        membership_change(&membership, &gone, &nodes(1..=3)),
        dropped
    );
}

#[test]
fn no_change_loses_quorum() {
    // Node 3 must remain a voter for now. Node 2 is down, so nodes 1 and 2 alone would not have a
    // quorum.
    let leaving = membership([member(3, MemberState::Leaving)]);
    let change =
        |membership, ready| membership_change(membership, &group(1..=3, [4]), &nodes(ready));
    assert_eq!(
        change(&leaving, vec![1, 3]),
        Some(MembershipChange::RemoveLearners(nodes([4])))
    );
    let replaced = membership([replacing(4, 3, MemberState::Joining)]);
    assert_eq!(change(&replaced, vec![1]), None);
}

#[test]
fn members_advance_once_every_group_has_added_or_removed_them() {
    let step =
        |membership: &ClusterMembership, group: GroupMembership, count, responding: &[u64]| {
            let groups = (0..2).map(|id| (GroupId(id), group.clone())).collect();
            next_step(
                membership,
                &groups,
                count,
                &nodes(responding.iter().copied()),
            )
            .map(|advance| (advance.node.0, advance.from))
        };
    let group_of = |voters: &[u64], learners: &[u64]| GroupMembership {
        voters: nodes(voters.iter().copied()),
        learners: nodes(learners.iter().copied()),
        is_joint: false,
    };
    let admitted = membership([member(4, MemberState::Admitted)]);
    let three = group_of(&[1, 2, 3], &[]);
    assert_eq!(step(&admitted, three.clone(), 2, &[1, 2]), None);
    let known = Some((4, MemberState::Admitted));
    assert_eq!(step(&admitted, three.clone(), 2, &[4]), known);

    let joining = membership([replacing(4, 3, MemberState::Joining)]);
    for not_yet in [
        group_of(&[1, 2, 3], &[4]),
        group_of(&[1, 2, 3, 4], &[]),
        group_of(&[1, 2, 4], &[3]),
        GroupMembership {
            is_joint: true,
            ..group_of(&[1, 2, 4], &[])
        },
    ] {
        assert_eq!(step(&joining, not_yet, 2, &[]), None);
    }
    let changed = group_of(&[1, 2, 4], &[]);
    assert_eq!(step(&joining, changed.clone(), 3, &[]), None);
    let joined = Some((4, MemberState::Joining));
    assert_eq!(step(&joining, changed, 2, &[]), joined);

    let leaving = membership([member(3, MemberState::Leaving)]);
    assert_eq!(step(&leaving, three, 2, &[3]), None);
    let left = Some((3, MemberState::Leaving));
    assert_eq!(step(&leaving, group_of(&[1, 2], &[]), 2, &[]), left);
}

/// Runs a random sequence of admissions, replacements, removals, outages and leader changes. Checks
/// that a majority of the voters is up after every change, and that the active members eventually
/// become the only voters.
#[test]
fn groups_converge_to_the_cluster_membership() {
    for seed in 0..2_000_u64 {
        let mut random = Random::new(seed);
        let mut membership = membership([]);
        let mut voters = nodes(1..=3);
        let mut learners = BTreeSet::<NodeId>::new();
        let mut next = 4;
        for step in 0..60 {
            let is_quiet = step >= 40;
            if !is_quiet && random.below(6) == 0 {
                random_membership_change(&mut membership, &mut next, &mut random);
            }
            // At most one voter is down at a time.
            let down = (!is_quiet && random.below(2) == 0)
                .then(|| {
                    voters
                        .iter()
                        .nth(random.below(voters.len() as u64) as usize)
                })
                .flatten()
                .copied();
            let known = (1..next).map(NodeId);
            let ready: BTreeSet<_> = known.filter(|node| Some(*node) != down).collect();
            let up: Vec<_> = voters.intersection(&ready).copied().collect();
            if up.len() <= voters.len() / 2 {
                continue;
            }
            // Simulate the balancer, which moves leadership away from members that are about to
            // leave.
            let stays = |node: &&NodeId| {
                membership.member(**node).is_some_and(is_participant)
                    && membership.replacement_of(**node).is_none()
            };
            let staying: Vec<_> = up.iter().filter(stays).copied().collect();
            let leaders = if is_quiet && !staying.is_empty() {
                staying
            } else {
                up
            };
            let leader = leaders[random.below(leaders.len() as u64) as usize];
            let mut observed = group(voters.iter().map(|n| n.0), learners.iter().map(|n| n.0));
            observed.leader = leader;
            match membership_change(&membership, &observed, &ready) {
                Some(MembershipChange::AddLearners(added)) => learners.extend(added),
                Some(MembershipChange::RemoveLearners(gone)) => {
                    learners.retain(|node| !gone.contains(node));
                }
                Some(MembershipChange::SetVoters(target)) => {
                    let up = target.intersection(&ready).count();
                    assert!(up > target.len() / 2, "seed {seed}");
                    assert!(target.contains(&leader), "seed {seed}");
                    learners.retain(|node| !target.contains(node));
                    voters = target;
                }
                None => {}
            }
            let group = GroupMembership {
                voters: voters.clone(),
                learners: learners.clone(),
                is_joint: false,
            };
            let groups = BTreeMap::from([(GroupId(0), group)]);
            if let Some(advance) = next_step(&membership, &groups, 1, &ready) {
                advance.change(&mut membership);
            }
        }
        let active = membership.active_set();
        assert_eq!(voters, active, "seed {seed}: {membership:?}");
        assert_eq!(learners, BTreeSet::new(), "seed {seed}");
        let is_active = |member: &Member| member.state == MemberState::Active;
        assert!(membership.members.iter().all(is_active), "seed {seed}");
    }
}

fn random_membership_change(
    membership: &mut ClusterMembership,
    next: &mut u64,
    random: &mut Random,
) {
    let chosen = random.below(membership.members.len() as u64) as usize;
    let chosen = membership.members[chosen].node;
    if random.below(3) == 0 {
        // Ignore the error if this is the last member, since it does not matter for this test.
        let _ = crate::command::remove_member(membership, chosen);
    } else {
        let admit = crate::command::AdmitNode {
            node: NodeId(*next),
            address: String::new(),
            replaces: (random.below(2) == 0).then_some(chosen),
            feature_level: 1,
        };
        *next += 1;
        // Ignore the error if the cluster is full or the chosen member is already being replaced.
        let _ = admit.change(membership);
    }
}
