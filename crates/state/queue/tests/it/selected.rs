//! Tests for the limits of actions on selected messages, which the reference model omits.

use squorum_proto::queue::command::Operation;
use squorum_proto::queue::outcome::Kind;
use squorum_proto::queue::{self as proto, ActionResult, MessageAction};
use squorum_queue::{Limits, SELECTED_MESSAGES_MAX};
use squorum_types::Feature;

use crate::outcome::rejected;
use crate::scenario::{PARTITION, RETENTION_MS, Scenario};

fn scenario(fifo: bool, change: impl FnOnce(&mut Limits)) -> Scenario {
    let settings = proto::QueueSettings {
        fifo,
        ..Default::default()
    };
    let mut scenario = Scenario::with(change, settings);
    let level = Feature::MessageActions.level();
    scenario.run(Operation::RaiseFeatureLevel(proto::RaiseFeatureLevel {
        level,
    }));
    scenario
}

fn redrive(seqs: impl IntoIterator<Item = u64>) -> proto::ActOnMessages {
    let target = Some(proto::TransferTarget {
        queue: 2,
        partition_count: 1,
        shard_count: 1,
        shards: Vec::new(),
    });
    let messages = seqs.into_iter().map(|seq| proto::SelectedMessage {
        seq,
        target: target.clone(),
    });
    proto::ActOnMessages {
        partition: PARTITION,
        version: 1,
        action: MessageAction::Redrive.into(),
        messages: messages.collect(),
        include_in_flight: false,
    }
}

fn results(scenario: &mut Scenario, command: proto::ActOnMessages) -> Vec<ActionResult> {
    match scenario.run(Operation::ActOnMessages(command)).outcome.kind {
        Some(Kind::ActionResults(results)) => results.results().collect(),
        other => panic!("{other:?}"),
    }
}

#[test]
fn the_byte_limit_postpones_the_rest_of_a_group() {
    use ActionResult::{Done, Postponed};
    let mut scenario = scenario(true, |limits| limits.moved_bytes_max = 2);
    scenario.send_to_group(0, "a", 4);
    assert_eq!(
        results(&mut scenario, redrive(1..=4)),
        [Done, Done, Postponed, Postponed]
    );
    assert_eq!(results(&mut scenario, redrive(3..=4)), [Done, Done]);
    assert_eq!(scenario.replica.shard.pending_transfers(), 4);
}

#[test]
fn a_redrive_waits_for_disk_space_from_its_feature_level_on() {
    use ActionResult::{Done, Postponed};
    let mut scenario = scenario(false, |_| ());
    scenario.send(0, 4);
    scenario.move_bytes_max = Some(1);
    assert_eq!(results(&mut scenario, redrive(1..=2)), [Done, Done]);
    let level = Feature::PacedMoves.level();
    scenario.run(Operation::RaiseFeatureLevel(proto::RaiseFeatureLevel {
        level,
    }));
    assert_eq!(results(&mut scenario, redrive(3..=4)), [Done, Postponed]);
}

#[test]
fn an_expired_message_that_awaits_removal_is_not_redriven() {
    let mut scenario = scenario(false, |limits| limits.step_budget = 1);
    scenario.send(0, 5);
    scenario.now_ms += RETENTION_MS;
    assert_eq!(
        results(&mut scenario, redrive([5])),
        [ActionResult::NotFound]
    );
    assert_eq!(scenario.replica.shard.pending_transfers(), 0);
}

#[test]
fn a_malformed_command_has_no_effect() {
    let mut scenario = scenario(false, |_| ());
    scenario.send(0, 2);
    let mut without_target = redrive([1, 2]);
    without_target.messages[1].target = None;
    let mut without_shards = redrive([1, 2]);
    without_shards.messages[1].target = Some(proto::TransferTarget::default());
    for command in [
        redrive([]),
        redrive(1..=SELECTED_MESSAGES_MAX as u64 + 1),
        proto::ActOnMessages {
            action: 17,
            ..redrive([1])
        },
        without_target,
        without_shards,
    ] {
        let outcome = scenario.run(Operation::ActOnMessages(command)).outcome;
        assert_eq!(outcome, rejected(proto::RejectionReason::Malformed));
    }
    assert_eq!(scenario.receive(10, 0).1.len(), 2);
}
