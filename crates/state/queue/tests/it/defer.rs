//! Tests for deferring messages that the gateway cannot decrypt.

use squorum_proto::queue as proto;
use squorum_proto::queue::command::Operation;
use squorum_proto::queue::outcome::Kind;
use squorum_types::Feature;

use crate::scenario::{PARTITION, Scenario, receive};

const DELAY_MS: u64 = 2_000;
const TIMEOUT_MS: u64 = 30_000;

fn scenario(fifo: bool) -> Scenario {
    let settings = proto::QueueSettings {
        fifo,
        ..Default::default()
    };
    let mut scenario = Scenario::with(|_| (), settings);
    let level = Feature::DeferredMessages.level();
    scenario.run(Operation::RaiseFeatureLevel(proto::RaiseFeatureLevel {
        level,
    }));
    scenario
}

fn received(scenario: &mut Scenario, operation: Operation) -> Vec<proto::DeliveredMessage> {
    match scenario.run(operation).outcome.kind {
        Some(Kind::Received(received)) => received.messages,
        other => panic!("{other:?}"),
    }
}

fn defer(messages: &[proto::DeliveredMessage], attempt_hash: &[u8]) -> Operation {
    let deliveries = messages.iter().map(|message| proto::DeliveryReference {
        seq: message.seq,
        delivery_number: message.delivery_number,
    });
    Operation::Defer(proto::Defer {
        partition: PARTITION,
        version: 1,
        deliveries: deliveries.collect(),
        delay_ms: DELAY_MS,
        attempt_hash: attempt_hash.to_vec().into(),
    })
}

fn seqs_and_counts(messages: &[proto::DeliveredMessage]) -> Vec<(u64, u64)> {
    let messages = messages.iter();
    messages.map(|it| (it.seq, it.receive_count)).collect()
}

#[test]
fn a_deferred_message_returns_last_with_its_receive_count_restored() {
    for timeout_ms in [0, TIMEOUT_MS] {
        let mut scenario = scenario(false);
        scenario.send(0, 3);
        let first = received(&mut scenario, receive(1, timeout_ms));
        let seq = first[0].seq;
        scenario.run(defer(&first, &[]));
        scenario.now_ms += DELAY_MS;
        let again = received(&mut scenario, receive(10, TIMEOUT_MS));
        let expected = [(seq + 1, 1), (seq + 2, 1), (seq, 1)];
        assert_eq!(seqs_and_counts(&again), expected);
        assert_eq!(again[2].first_received_at_ms, scenario.now_ms);
    }
}

#[test]
fn a_late_deferral_leaves_the_next_delivery_in_flight() {
    let mut scenario = scenario(false);
    scenario.send(0, 1);
    let first = received(&mut scenario, receive(1, 1_000));
    scenario.now_ms += 1_000;
    received(&mut scenario, receive(1, TIMEOUT_MS));
    scenario.run(defer(&first, &[]));
    scenario.now_ms += DELAY_MS;
    assert_eq!(received(&mut scenario, receive(1, 0)), []);
    scenario.now_ms += TIMEOUT_MS;
    assert_eq!(received(&mut scenario, receive(1, 0))[0].receive_count, 2);
}

#[test]
fn only_the_group_of_a_deferred_message_waits() {
    let mut scenario = scenario(true);
    scenario.send_to_group(0, "a", 2);
    scenario.send_to_group(0, "b", 1);
    let first = received(&mut scenario, receive(1, TIMEOUT_MS));
    let seq = first[0].seq;
    scenario.run(defer(&first, &[]));
    let other = received(&mut scenario, receive(10, TIMEOUT_MS));
    assert_eq!(seqs_and_counts(&other), [(seq + 2, 1)]);
    scenario.now_ms += DELAY_MS;
    let again = received(&mut scenario, receive(10, TIMEOUT_MS));
    assert_eq!(seqs_and_counts(&again), [(seq, 1), (seq + 1, 1)]);
}

#[test]
fn a_retried_attempt_omits_deferred_messages() {
    let mut scenario = scenario(true);
    scenario.send_to_group(0, "a", 1);
    scenario.send_to_group(0, "b", 1);
    let attempt = Operation::Receive(proto::Receive {
        partition: PARTITION,
        version: 1,
        messages_max: 10,
        visibility_timeout_ms: TIMEOUT_MS,
        attempt_hash: vec![7; 16].into(),
        ..Default::default()
    });
    let first = received(&mut scenario, attempt.clone());
    scenario.run(defer(&first[..1], &[7; 16]));
    assert_eq!(received(&mut scenario, attempt), first[1..]);
}

#[test]
fn defer_is_rejected_below_its_feature_level() {
    let mut scenario = Scenario::standard();
    scenario.send(0, 1);
    let first = received(&mut scenario, receive(1, TIMEOUT_MS));
    let outcome = scenario.run(defer(&first, &[])).outcome.kind;
    assert!(matches!(outcome, Some(Kind::Rejected(_))), "{outcome:?}");
}
