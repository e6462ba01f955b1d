//! Tests for the changes with which the runner of a function ends its lease on a message.

use prost::Message;
use squorum_proto::queue as proto;
use squorum_proto::queue::command::Operation;
use squorum_proto::queue::outcome::Kind;
use squorum_types::Feature;

use crate::scenario::{PARTITION, Scenario, receive};

const LEVEL: u32 = Feature::LeaseHandles.level();
const LEASE_MS: u64 = 35_000;
const RETRY_MS: u64 = 3_000;
const HANDLER_VALUES_MS: [u64; 5] = [0, 2_000, RETRY_MS, 12_000, LEASE_MS];

fn scenario(fifo: bool, level: u32) -> Scenario {
    let settings = proto::QueueSettings {
        fifo,
        ..Default::default()
    };
    let mut scenario = Scenario::with(|_| (), settings);
    scenario.run(Operation::RaiseFeatureLevel(proto::RaiseFeatureLevel {
        level,
    }));
    scenario.send_to_group(0, "group", 1);
    scenario
}

fn change(delivery: proto::DeliveryReference, timeout_ms: u64, is_lease: bool) -> Operation {
    Operation::ChangeVisibility(proto::ChangeVisibility {
        partition: PARTITION,
        version: 1,
        changes: vec![proto::VisibilityChange {
            delivery: Some(delivery),
            visibility_timeout_ms: timeout_ms,
            is_lease,
            cause: Default::default(),
        }],
    })
}

/// Waits for the message, and returns the time that this took and the message's new delivery.
fn next_delivery(scenario: &mut Scenario) -> (u64, proto::DeliveredMessage) {
    for waited_ms in (0..=LEASE_MS).step_by(1_000) {
        if let Some(Kind::Received(received)) = scenario.run(receive(1, LEASE_MS)).outcome.kind
            && let Some(delivered) = received.messages.first()
        {
            return (waited_ms, *delivered);
        }
        scenario.now_ms += 1_000;
    }
    panic!("the message did not return");
}

fn reference(delivered: proto::DeliveredMessage) -> proto::DeliveryReference {
    proto::DeliveryReference {
        seq: delivered.seq,
        delivery_number: delivered.delivery_number,
    }
}

#[test]
fn a_lease_change_yields_to_the_handler_for_one_delivery() {
    for fifo in [false, true] {
        for handler_ms in HANDLER_VALUES_MS {
            let mut scenario = scenario(fifo, LEVEL);
            let first = reference(next_delivery(&mut scenario).1);
            scenario.run(change(first, handler_ms, false));
            scenario.run(change(first, RETRY_MS, true));
            let (waited_ms, second) = next_delivery(&mut scenario);
            assert_eq!(waited_ms, handler_ms);

            // An extension does not count as the handler's change, and an old handle has no effect.
            scenario.run(change(reference(second), LEASE_MS, true));
            scenario.run(change(reference(second), RETRY_MS, true));
            scenario.run(change(first, 0, true));
            assert_eq!(next_delivery(&mut scenario).0, RETRY_MS);
        }
    }
}

/// Receives the message, changes its timeout and undoes the receive, all in one entry.
fn change_and_undo(scenario: &mut Scenario, handler_ms: u64) {
    let earlier = reference(next_delivery(scenario).1);
    let next = proto::DeliveryReference {
        delivery_number: earlier.delivery_number + 1,
        ..earlier
    };
    scenario.run(change(earlier, 0, false));
    let receive_number = scenario.next_number();
    let release = Operation::Release(proto::Release { receive_number });
    scenario.run_together(vec![
        receive(1, LEASE_MS),
        change(next, handler_ms, false),
        release,
    ]);
}

#[test]
fn an_undone_receive_keeps_the_timeout_of_the_handler_and_does_not_count() {
    for fifo in [false, true] {
        for handler_ms in HANDLER_VALUES_MS {
            let mut scenario = scenario(fifo, LEVEL);
            change_and_undo(&mut scenario, handler_ms);
            let (waited_ms, delivered) = next_delivery(&mut scenario);
            assert_eq!((waited_ms, delivered.receive_count), (handler_ms, 2));
        }
    }
}

#[test]
fn an_undone_receive_keeps_the_timeout_of_an_older_handle() {
    let level = Feature::OlderHandleChanges.level();
    for (level, expected_ms) in [(level, 12_000), (level - 1, 0)] {
        let mut scenario = scenario(false, level);
        let older = reference(next_delivery(&mut scenario).1);
        scenario.now_ms += LEASE_MS;
        let receive_number = scenario.next_number();
        scenario.run_together(vec![
            receive(1, LEASE_MS),
            change(older, 12_000, false),
            Operation::Release(proto::Release { receive_number }),
        ]);
        let (waited_ms, delivered) = next_delivery(&mut scenario);
        assert_eq!((waited_ms, delivered.receive_count), (expected_ms, 2));
    }
}

#[test]
fn an_older_handle_does_not_end_the_extensions_of_a_lease() {
    let mut scenario = scenario(false, Feature::OlderHandleChanges.level());
    let older = reference(next_delivery(&mut scenario).1);
    let leased = reference(next_delivery(&mut scenario).1);
    scenario.run(change(older, RETRY_MS, false));
    scenario.run(change(leased, 12_000, true));
    assert_eq!(next_delivery(&mut scenario).0, 12_000);
}

#[test]
fn the_previous_feature_level_does_not_record_changes() {
    let mut scenario = scenario(false, LEVEL - 1);
    change_and_undo(&mut scenario, 12_000);
    let (waited_ms, delivered) = next_delivery(&mut scenario);
    assert_eq!(waited_ms, 0);
    scenario.run(change(reference(delivered), 12_000, false));
    scenario.run(change(reference(delivered), RETRY_MS, true));
    assert_eq!(next_delivery(&mut scenario).0, RETRY_MS);
}

#[test]
fn the_encodings_are_stable() {
    let change = proto::VisibilityChange {
        is_lease: true,
        ..Default::default()
    };
    assert_eq!(change.encode_to_vec(), [0x18, 1]);
    let row = proto::DeliveryRow {
        is_visibility_changed: true,
        is_hidden_by_older_handle: true,
        ..Default::default()
    };
    assert_eq!(row.encode_to_vec(), [0xa8, 1, 1, 0xb0, 1, 1]);
}
