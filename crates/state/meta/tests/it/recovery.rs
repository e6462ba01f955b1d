//! Tests for planning and recording the recovery of shards that have lost their majority.

use squorum_meta::command::{PlacementChange, PlacementRejection, RecoverShards};
use squorum_meta::plan::{self, RecoveryPlan, Survivor};
use squorum_meta::read;
use squorum_types::{GroupId, NodeId};

use crate::placement::{Fixture, GROUP, move_to, nodes, settle};

/// Returns a cluster that stores `GROUP` on the nodes 3, 4 and 5, and all other groups on 1, 2 and 4.
fn cluster() -> Fixture {
    let mut fixture = Fixture::placed();
    for group in (0..9).map(GroupId) {
        let target = if group == GROUP { [3, 4, 5] } else { [1, 2, 4] };
        fixture.change(move_to(group, 0, nodes(target))).unwrap();
        fixture.change(settle(group, 1, 10)).unwrap();
    }
    fixture
}

fn survivor(node: u64, last: (u64, u64)) -> Survivor {
    Survivor {
        node: NodeId(node),
        last,
        is_serving: false,
        voters: nodes([3, 4, 5]),
        messages: 0,
    }
}

fn plan<const N: usize>(fixture: &Fixture, up: [u64; N], survivors: &[Survivor]) -> RecoveryPlan {
    let membership = read::membership(&fixture.store).unwrap();
    let survivors = [(GROUP.shard().unwrap(), survivors.to_vec())].into();
    plan::recovery(&membership, &nodes(up), &survivors)
}

#[test]
fn only_a_shard_that_cannot_elect_a_leader_is_recovered() {
    let mut fixture = cluster();
    let old = survivor(3, (2, 9));
    assert_eq!(
        plan(&fixture, [1, 2, 3, 5], std::slice::from_ref(&old)).0,
        []
    );
    assert_eq!(
        plan(&fixture, [1, 2, 3], std::slice::from_ref(&old)).lost(),
        nodes([4, 5])
    );

    // The group has finished its move, but its leader has not reported that yet.
    fixture.change(move_to(GROUP, 1, nodes([2, 3, 4]))).unwrap();
    let voters = nodes([2, 3, 4]);
    let moved = Survivor { voters, ..old };
    let serving = Survivor {
        is_serving: true,
        ..moved.clone()
    };
    assert_eq!(plan(&fixture, [1, 2, 3], &[serving]).0, []);
    // Only the new voters have lost their majority, which matters once they are in the log.
    let is_recovered = |survivor| {
        let plan = plan(&fixture, [1, 3, 5], &[survivor]);
        plan.0
            .iter()
            .any(|it| Some(it.restart.shard) == GROUP.shard())
    };
    assert!(is_recovered(moved) && !is_recovered(old));
}

#[test]
fn the_most_recent_log_is_chosen_and_otherwise_the_emptiest_node() {
    let fixture = cluster();
    let chosen = plan(
        &fixture,
        [1, 2, 3],
        &[survivor(3, (2, 90)), survivor(2, (3, 20))],
    );
    assert_eq!(chosen.0[0].restart.node, NodeId(2));
    let empty = plan(&fixture, [1, 2, 3], &[]);
    assert_eq!(
        (empty.0[0].restart.node, &empty.0[0].survivor),
        (NodeId(3), &None)
    );
}

#[test]
fn a_recovery_removes_the_lost_nodes_and_takes_effect_once() {
    let mut fixture = cluster();
    let recover = plan(&fixture, [1, 2, 3], &[survivor(3, (2, 9))]).command();
    let on_lost_node = RecoverShards {
        lost: nodes([3, 4, 5]),
        ..recover.clone()
    };
    let rejected = fixture.change(PlacementChange::Recover(on_lost_node));
    assert_eq!(rejected, Err(PlacementRejection::NoSuchMember(NodeId(3))));

    fixture
        .change(PlacementChange::Recover(recover.clone()))
        .unwrap();
    let again = fixture.change(PlacementChange::Recover(recover));
    assert_eq!(again, Err(PlacementRejection::Outdated));
    let membership = read::membership(&fixture.store).unwrap();
    assert_eq!(membership.removed, [4, 5].map(NodeId));
    let other = fixture.group(GroupId::META);
    assert_eq!(
        (other.target, other.holders),
        (nodes([1, 2]), nodes([1, 2, 4]))
    );
    let group = fixture.group(GROUP);
    assert_eq!(
        (&group.holders, group.restart_node),
        (&nodes([3]), Some(NodeId(3)))
    );
    assert_eq!(group.restart_position(), (1 << 32, group.settled_index));

    // A report from the leader of the lost history has no effect.
    assert!(fixture.change(settle(GROUP, 1, 11)).is_err());
    fixture.change(move_to(GROUP, 2, nodes([1, 2, 3]))).unwrap();
    fixture
        .change(settle(GROUP, 3, group.settled_index + 5))
        .unwrap();
    assert_eq!(fixture.group(GROUP).restart_node, None);
}

#[test]
fn a_second_recovery_does_not_list_the_nodes_that_the_first_removed() {
    let mut fixture = cluster();
    let survivors = [survivor(3, (2, 9))];
    let first = plan(&fixture, [1, 2, 3], &survivors).command();
    fixture.change(PlacementChange::Recover(first)).unwrap();

    // Node 2 fails before the other shards have moved away from node 4.
    let second = plan(&fixture, [1, 3], &survivors);
    assert_eq!(second.lost(), nodes([2]));
    fixture
        .change(PlacementChange::Recover(second.command()))
        .unwrap();
    let membership = read::membership(&fixture.store).unwrap();
    assert_eq!(membership.active_set(), nodes([1, 3]));
}

#[test]
fn a_node_that_a_recovery_removes_is_not_drained() {
    let is_drained = |fixture: &Fixture| {
        let membership = read::membership(&fixture.store).unwrap();
        membership.is_drained(NodeId(5))
    };
    let mut moved = cluster();
    moved.change(move_to(GROUP, 1, nodes([2, 3, 4]))).unwrap();
    assert!(!is_drained(&moved));
    moved.change(settle(GROUP, 2, 11)).unwrap();
    assert!(is_drained(&moved));

    // The shard restarts empty, so the removed nodes have the only copies of its messages.
    let mut recovered = cluster();
    let recover = plan(&recovered, [1, 2], &[]).command();
    recovered.change(PlacementChange::Recover(recover)).unwrap();
    assert!(!recovered.group(GROUP).holders.contains(&NodeId(5)));
    assert!(!is_drained(&recovered));
}
