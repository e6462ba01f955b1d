//! Tests for how a shard handles adjustments to the wall clock. Shards track the wall clock at
//! feature level 2 and above.

use squorum_proto::queue as proto;
use squorum_proto::queue::command::Operation;
use squorum_queue::{PeekBounds, peek};
use squorum_types::PartitionId;
use squorum_types::service::MessageState;

use crate::replica::SHARD;
use crate::scenario::{PARTITION, Scenario, receive};

const MINUTE_MS: u64 = 60_000;

fn scenario(level: u32) -> Scenario {
    let mut scenario = Scenario::standard();
    scenario.run(Operation::RaiseFeatureLevel(proto::RaiseFeatureLevel {
        level,
    }));
    scenario
}

fn send_at(scenario: &mut Scenario, deliver_at_ms: u64) {
    let message = proto::NewMessage {
        envelope: vec![7].into(),
        id: vec![0; 16].into(),
        deliver_at_ms,
        ..Default::default()
    };
    scenario.run(Operation::Send(proto::Send {
        partition: PARTITION,
        version: 1,
        messages: vec![message],
    }));
}

/// Returns `true` if a message can be received. The message remains visible afterwards.
fn can_receive(scenario: &mut Scenario) -> bool {
    !scenario.receive(1, 0).0.is_empty()
}

#[test]
fn a_scheduled_message_follows_wall_clock_adjustments() {
    // Try three cases: the wall clock jumps forward by 30 seconds, jumps back by a minute, or does
    // not change.
    for (step_ms, waits_ms) in [
        (30_000, MINUTE_MS - 30_000),
        (-60_000, 2 * MINUTE_MS),
        (0, MINUTE_MS),
    ] {
        let mut scenario = scenario(2);
        let sent_ms = scenario.now_ms;
        send_at(&mut scenario, sent_ms + MINUTE_MS);
        assert!(!can_receive(&mut scenario));
        scenario.wall_ahead_ms = step_ms;
        scenario.now_ms = sent_ms + waits_ms - 1;
        assert!(!can_receive(&mut scenario), "{step_ms}");
        scenario.now_ms += 1;
        assert!(can_receive(&mut scenario), "{step_ms}");
    }
}

#[test]
fn feature_level_1_ignores_the_wall_clock_offset() {
    let mut scenario = scenario(1);
    let sent_ms = scenario.now_ms;
    scenario.wall_ahead_ms = 30_000;
    send_at(&mut scenario, sent_ms + MINUTE_MS);
    scenario.now_ms = sent_ms + MINUTE_MS - 1;
    assert!(!can_receive(&mut scenario));
    assert_eq!(scenario.replica.shard.wall_ahead_ms(), 0);
    scenario.now_ms += 1;
    assert!(can_receive(&mut scenario));
}

#[test]
fn reported_timestamps_use_the_current_wall_clock_offset() {
    let mut scenario = scenario(2);
    let sent_ms = scenario.now_ms;
    scenario.wall_ahead_ms = -20_000;
    scenario.send(0, 1);
    for ahead_ms in [-20_000, 0] {
        scenario.wall_ahead_ms = ahead_ms;
        scenario.now_ms += 1_000;
        let outcome = scenario.run(receive(1, 0));
        let wall_ms = sent_ms.saturating_add_signed(ahead_ms);
        assert_eq!(outcome.messages[0].sent_at.0, wall_ms);
        let first_ms = wall_ms + 1_000;
        let Some(proto::outcome::Kind::Received(received)) = outcome.outcome.kind else {
            panic!("expected a `Received` outcome");
        };
        assert_eq!(received.messages[0].first_received_at_ms, first_ms);
        let partition = PartitionId::try_from(&PARTITION.unwrap()).unwrap();
        let bounds = PeekBounds {
            messages: 1,
            rows: 10,
            bytes: 1_000,
        };
        let view = &scenario.replica.store;
        let peeked = peek(view, SHARD, partition, MessageState::Visible, None, bounds).unwrap();
        assert_eq!(peeked.messages[0].message.sent_at.0, wall_ms);
        assert_eq!(peeked.messages[0].first_received_at.unwrap().0, first_ms);
    }
}
