//! Tests for the buckets in which deduplication records expire.

use std::ops::Range;

use bytes::Bytes;
use squorum_proto::queue as proto;
use squorum_proto::queue::command::Operation;
use squorum_proto::queue::outcome::Kind;
use squorum_types::Feature;
use squorum_types::limits::DEDUPLICATION_WINDOW_MS;

use crate::scenario::{PARTITION, Scenario};

/// Returns a FIFO queue in which each command removes at most one expired bucket.
fn fifo() -> Scenario {
    let settings = proto::QueueSettings {
        fifo: true,
        ..Default::default()
    };
    Scenario::with(|limits| limits.step_budget = 1, settings)
}

fn enable_buckets(scenario: &mut Scenario) {
    let level = Feature::DeduplicationBuckets.level();
    scenario.run(Operation::RaiseFeatureLevel(proto::RaiseFeatureLevel {
        level,
    }));
}

/// Sends one message for each deduplication ID, and returns the number of duplicates.
fn send(scenario: &mut Scenario, ids: Range<u8>) -> usize {
    let messages = ids.map(|id| proto::NewMessage {
        id: Bytes::from(vec![id; 16]),
        deduplication_hash: Bytes::from(vec![id; 16]),
        group_id: "group".to_owned(),
        ..Default::default()
    });
    let send = proto::Send {
        partition: PARTITION,
        version: 1,
        messages: messages.collect(),
    };
    let Some(Kind::Sent(sent)) = scenario.run(Operation::Send(send)).outcome.kind else {
        panic!("the send was rejected");
    };
    sent.messages
        .iter()
        .filter(|it| !it.duplicate_of.is_empty())
        .count()
}

#[test]
fn the_records_of_an_entry_share_buckets_and_expire_with_them() {
    let (mut older, mut newer) = (fifo(), fifo());
    enable_buckets(&mut newer);
    assert_eq!((send(&mut older, 0..100), send(&mut newer, 0..100)), (0, 0));
    let rows = newer.replica.rows_count();
    assert_eq!(older.replica.rows_count() - rows, 98);
    newer.now_ms += DEDUPLICATION_WINDOW_MS - 1;
    assert_eq!(send(&mut newer, 0..100), 100);
    newer.now_ms += 1;
    for _ in 0..2 {
        send(&mut newer, 0..0);
    }
    assert_eq!(rows - newer.replica.rows_count(), 102);
}

#[test]
fn a_late_sweep_does_not_remove_a_renewed_record() {
    let mut scenario = fifo();
    send(&mut scenario, 0..10);
    enable_buckets(&mut scenario);
    send(&mut scenario, 10..200);
    scenario.now_ms += DEDUPLICATION_WINDOW_MS;
    assert_eq!(
        send(&mut scenario, 150..160) + send(&mut scenario, 8..12),
        0
    );
    scenario.replica.restart();
    for _ in 0..20 {
        send(&mut scenario, 0..0);
    }
    assert_eq!(send(&mut scenario, 0..200), 14);
}
