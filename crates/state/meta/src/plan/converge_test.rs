#![allow(clippy::unwrap_used)]

use squorum_types::ShardId;

use super::*;
use crate::{Placement, ReplicationFactor};

const SHARD: GroupId = GroupId::for_shard(ShardId(0));

fn nodes<const N: usize>(ids: [u64; N]) -> BTreeSet<NodeId> {
    ids.into_iter().map(NodeId).collect()
}

/// A cluster of six members whose only shard is on nodes 1 to 3 and is led by node 1.
struct Scene {
    membership: ClusterMembership,
    group: ObservedGroup,
    ready: BTreeSet<NodeId>,
}

impl Scene {
    fn moving_to(target: BTreeSet<NodeId>) -> Scene {
        let (ready, voters) = (nodes([1, 2, 3, 4, 5, 6]), nodes([1, 2, 3]));
        let mut placement = Placement::everywhere(ReplicationFactor::Three, &voters, 1);
        placement.groups[1].move_to(target, None);
        let members = ready.iter().map(|it| Member::active(*it, String::new()));
        let membership = ClusterMembership {
            members: members.collect(),
            placement,
            ..ClusterMembership::default()
        };
        let group = ObservedGroup {
            leader: NodeId(1),
            is_committed: true,
            last_log_index: 5_000,
            matched_indexes: voters.iter().map(|node| (*node, 5_000)).collect(),
            membership: GroupMembership {
                voters,
                ..GroupMembership::default()
            },
        };
        Scene {
            membership,
            group,
            ready,
        }
    }

    fn placed(&mut self) -> &mut GroupPlacement {
        &mut self.membership.placement.groups[1]
    }

    fn step(&self) -> Option<Step> {
        group_step(&self.membership, SHARD, &self.group, &self.ready)
    }

    /// Carries out all steps. Live learners catch up at once.
    fn run(&mut self) -> Vec<Step> {
        let mut steps = Vec::new();
        while let Some(step) = self.step() {
            let config = &mut self.group.membership;
            match &step {
                Step::Change(MembershipChange::AddLearners(added)) => {
                    config.learners.extend(added);
                    let live = added.intersection(&self.ready);
                    self.group
                        .matched_indexes
                        .extend(live.map(|it| (*it, 5_000)));
                }
                Step::Change(MembershipChange::RemoveLearners(removed)) => {
                    config.learners = &config.learners - removed;
                }
                Step::Change(MembershipChange::SetVoters(voters)) => {
                    config.learners = &config.learners - voters;
                    (config.voters, config.is_joint) = (voters.clone(), false);
                }
                Step::TransferLeadership(to) => self.group.leader = *to,
                Step::Settle { .. } => self.placed().settle(5_000),
            }
            steps.push(step);
            assert!(steps.len() < 10, "{steps:?}");
        }
        steps
    }
}

fn add<const N: usize>(ids: [u64; N]) -> Step {
    Step::Change(MembershipChange::AddLearners(nodes(ids)))
}

fn vote<const N: usize>(ids: [u64; N]) -> Step {
    Step::Change(MembershipChange::SetVoters(nodes(ids)))
}

const SETTLE: Step = Step::Settle { version: 1 };

#[test]
fn follower_is_swapped_in_one_change() {
    let steps = Scene::moving_to(nodes([1, 2, 4])).run();
    assert_eq!(steps, [add([4]), vote([1, 2, 4]), SETTLE]);
}

#[test]
fn leader_transfers_leadership_before_it_is_removed() {
    let steps = Scene::moving_to(nodes([2, 3, 4])).run();
    let transfer = Step::TransferLeadership(NodeId(2));
    assert_eq!(steps, [add([4]), transfer, vote([2, 3, 4]), SETTLE]);
}

#[test]
fn all_replicas_can_be_replaced() {
    let steps = Scene::moving_to(nodes([4, 5, 6])).run();
    let transfer = Step::TransferLeadership(NodeId(4));
    let (with_leader, without) = (vote([1, 4, 5, 6]), vote([4, 5, 6]));
    assert_eq!(
        steps,
        [add([4, 5, 6]), with_leader, transfer, without, SETTLE]
    );
}

#[test]
fn move_to_a_dead_node_changes_no_voter_and_can_be_cancelled() {
    let mut scene = Scene::moving_to(nodes([1, 2, 4]));
    scene.ready.remove(&NodeId(4));
    assert_eq!(scene.run(), [add([4])]);
    scene.placed().move_to(nodes([1, 2, 3]), None);
    let remove = Step::Change(MembershipChange::RemoveLearners(nodes([4])));
    assert_eq!(scene.run(), [remove, Step::Settle { version: 2 }]);
    assert_eq!(scene.placed().holders, nodes([1, 2, 3]));
}

#[test]
fn move_does_not_wait_for_a_dead_replica_that_a_cancelled_move_removed() {
    let mut scene = Scene::moving_to(nodes([1, 2, 4]));
    scene.group.membership.voters = nodes([1, 2, 4]);
    scene.ready.remove(&NodeId(3));
    scene.placed().move_to(nodes([1, 2, 3]), None);
    assert_eq!(scene.run(), [add([3])]);
    scene.placed().move_to(nodes([1, 3, 5]), None);
    let settle = Step::Settle { version: 3 };
    assert_eq!(scene.run(), [add([5]), vote([1, 3, 5]), settle]);
}

#[test]
fn learner_is_not_promoted_before_it_has_passed_the_last_move() {
    let mut scene = Scene::moving_to(nodes([1, 2, 4]));
    scene.placed().settled_index = 4_990;
    scene.group.membership.learners = nodes([4]);
    scene.group.matched_indexes.insert(NodeId(4), 4_989);
    assert_eq!(scene.step(), None);
    scene.group.matched_indexes.insert(NodeId(4), 4_990);
    assert_eq!(scene.step(), Some(vote([1, 2, 4])));
}

#[test]
fn joint_configuration_ends_before_a_new_target_is_pursued() {
    let mut scene = Scene::moving_to(nodes([1, 2, 5]));
    scene.ready = nodes([1, 2, 5]);
    scene.group.membership.voters = nodes([1, 2, 3, 4]);
    scene.group.membership.is_joint = true;
    assert_eq!(
        scene.run(),
        [vote([1, 2]), add([5]), vote([1, 2, 5]), SETTLE]
    );
}

#[test]
fn a_holder_that_an_earlier_release_promoted_is_removed_from_the_voters() {
    let mut scene = Scene::moving_to(nodes([1, 2, 3]));
    scene.placed().holders = nodes([1, 2, 3, 4]);
    scene.group.membership.voters = nodes([1, 2, 3, 4]);
    assert_eq!(scene.run(), [vote([1, 2, 3]), Step::Settle { version: 0 }]);
}

#[test]
fn every_other_member_is_a_learner_of_the_metadata_group() {
    let scene = Scene::moving_to(nodes([1, 2, 3]));
    assert_eq!(scene.step(), None);
    let step = group_step(&scene.membership, GroupId::META, &scene.group, &scene.ready);
    assert_eq!(step, Some(add([4, 5, 6])));
}
