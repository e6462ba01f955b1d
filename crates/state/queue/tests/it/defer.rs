//! Tests deferral of deliveries that the gateway cannot decrypt.

use squorum_proto::queue as proto;
use squorum_proto::queue::command::Operation;
use squorum_proto::queue::outcome::Kind;
use squorum_types::Feature;

use crate::story::{PARTITION, Story, receive};

const DELAY_MS: u64 = 2_000;
const TIMEOUT_MS: u64 = 30_000;

fn story(fifo: bool) -> Story {
    let settings = proto::QueueSettings {
        fifo,
        ..Default::default()
    };
    let mut story = Story::with(|_| (), settings);
    let level = Feature::DeferredMessages.level();
    story.run(Operation::RaiseFeatureLevel(proto::RaiseFeatureLevel {
        level,
    }));
    story
}

fn received(story: &mut Story, operation: Operation) -> Vec<proto::DeliveredMessage> {
    match story.run(operation).outcome.kind {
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
fn a_deferred_message_returns_last_and_was_never_received() {
    for timeout_ms in [0, TIMEOUT_MS] {
        let mut story = story(false);
        story.send(0, 3);
        let first = received(&mut story, receive(1, timeout_ms));
        let seq = first[0].seq;
        story.run(defer(&first, &[]));
        story.now_ms += DELAY_MS;
        let again = received(&mut story, receive(10, TIMEOUT_MS));
        let expected = [(seq + 1, 1), (seq + 2, 1), (seq, 1)];
        assert_eq!(seqs_and_counts(&again), expected);
        assert_eq!(again[2].first_received_at_ms, story.now_ms);
    }
}

#[test]
fn a_late_deferral_leaves_the_next_delivery_in_flight() {
    let mut story = story(false);
    story.send(0, 1);
    let first = received(&mut story, receive(1, 1_000));
    story.now_ms += 1_000;
    received(&mut story, receive(1, TIMEOUT_MS));
    story.run(defer(&first, &[]));
    story.now_ms += DELAY_MS;
    assert_eq!(received(&mut story, receive(1, 0)), []);
    story.now_ms += TIMEOUT_MS;
    assert_eq!(received(&mut story, receive(1, 0))[0].receive_count, 2);
}

#[test]
fn only_the_group_of_a_deferred_message_waits() {
    let mut story = story(true);
    story.send_in(0, "a", 2);
    story.send_in(0, "b", 1);
    let first = received(&mut story, receive(1, TIMEOUT_MS));
    let seq = first[0].seq;
    story.run(defer(&first, &[]));
    let other = received(&mut story, receive(10, TIMEOUT_MS));
    assert_eq!(seqs_and_counts(&other), [(seq + 2, 1)]);
    story.now_ms += DELAY_MS;
    let again = received(&mut story, receive(10, TIMEOUT_MS));
    assert_eq!(seqs_and_counts(&again), [(seq, 1), (seq + 1, 1)]);
}

#[test]
fn a_repeated_attempt_returns_what_the_consumer_got() {
    let mut story = story(true);
    story.send_in(0, "a", 1);
    story.send_in(0, "b", 1);
    let attempt = Operation::Receive(proto::Receive {
        partition: PARTITION,
        version: 1,
        messages_max: 10,
        visibility_timeout_ms: TIMEOUT_MS,
        attempt_hash: vec![7; 16].into(),
        ..Default::default()
    });
    let first = received(&mut story, attempt.clone());
    story.run(defer(&first[..1], &[7; 16]));
    assert_eq!(received(&mut story, attempt), first[1..]);
}

#[test]
fn the_command_waits_for_its_feature_level() {
    let mut story = Story::begin();
    story.send(0, 1);
    let first = received(&mut story, receive(1, TIMEOUT_MS));
    let outcome = story.run(defer(&first, &[])).outcome.kind;
    assert!(matches!(outcome, Some(Kind::Rejected(_))), "{outcome:?}");
}
