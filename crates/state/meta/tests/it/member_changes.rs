//! Tests for guarded commands, stop permits and canceled drains.

use squorum_meta::command::{GroupMove, PlacementChange, PlacementRejection};
use squorum_meta::{
    ClusterMembership, Command, MemberState, MetaRejection, Outcome, StopPermit, read,
};
use squorum_types::{NodeId, Timestamp};

use crate::placement::{Fixture, GROUP, SET_FACTOR, nodes};

const PERMIT: Option<StopPermit> = Some(StopPermit {
    boot_count: 4,
    expires_at: Timestamp(1_300_000),
});

fn membership(fixture: &Fixture) -> ClusterMembership {
    read::membership(&fixture.store).unwrap()
}

fn state(fixture: &Fixture, node: u64) -> MemberState {
    membership(fixture).member(NodeId(node)).unwrap().state
}

#[test]
fn only_the_first_command_that_was_checked_against_a_version_is_applied() {
    let commands = |node| {
        let node = NodeId(node);
        [
            Command::RemoveNode(node),
            Command::SetStopPermit(node, PERMIT),
        ]
    };
    for first in commands(1) {
        for second in commands(2) {
            let mut fixture = Fixture::at(13);
            let before = membership(&fixture);
            fixture.run_guarded(first.clone(), before.version);
            let after = membership(&fixture);
            assert_ne!(after.members, before.members);
            let outcome = fixture.run_guarded(second, before.version);
            assert_eq!(outcome, Outcome::Rejected(MetaRejection::MembershipChanged));
            assert_eq!(membership(&fixture), after);
        }
    }
}

#[test]
fn a_lower_feature_level_behaves_like_an_older_version() {
    let mut fixture = Fixture::at(12);
    fixture.run_guarded(Command::RemoveNode(NodeId(1)), 99);
    let before = membership(&fixture);
    for command in [
        Command::CancelDrain(NodeId(1)),
        Command::SetStopPermit(NodeId(2), PERMIT),
    ] {
        let outcome = fixture.run(command);
        assert!(matches!(
            outcome,
            Outcome::Rejected(MetaRejection::Malformed(_))
        ));
    }
    assert_eq!(membership(&fixture), before);
    assert_eq!(state(&fixture, 1), MemberState::Leaving);
}

#[test]
fn a_canceled_drain_makes_only_a_leaving_member_join_again() {
    let mut fixture = Fixture::at(13);
    fixture.run(Command::RemoveNode(NodeId(1)));
    for node in [1, 2] {
        let outcome = fixture.run(Command::CancelDrain(NodeId(node)));
        assert_eq!(outcome, Outcome::AdmitNode(Ok(())));
    }
    assert_eq!(state(&fixture, 1), MemberState::Joining);
    assert_eq!(state(&fixture, 2), MemberState::Active);
}

#[test]
fn no_move_starts_while_a_voter_holds_a_permit() {
    let mut fixture = Fixture::at(13);
    fixture.change(SET_FACTOR).unwrap();
    let change = PlacementChange::Move(vec![GroupMove {
        group: GROUP,
        version: fixture.group(GROUP).version,
        target: nodes([1, 2, 3]),
        leader: None,
    }]);
    fixture.run(Command::SetStopPermit(NodeId(5), PERMIT));
    let rejection = PlacementRejection::StopPermit(NodeId(5));
    assert_eq!(fixture.change(change.clone()), Err(rejection));
    fixture.run(Command::SetStopPermit(NodeId(5), None));
    assert_eq!(fixture.change(change), Ok(()));
}
