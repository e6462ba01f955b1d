//! Tests how a shard handles wall-clock adjustments, which it tracks from feature level 2.

use squorum_proto::queue as proto;
use squorum_proto::queue::command::Operation;
use squorum_queue::{PeekBounds, peek};
use squorum_types::PartitionId;
use squorum_types::service::MessageState;

use crate::replica::SHARD;
use crate::story::{PARTITION, Story, receive};

const MINUTE_MS: u64 = 60_000;

fn story(level: u32) -> Story {
    let mut story = Story::begin();
    story.run(Operation::RaiseFeatureLevel(proto::RaiseFeatureLevel {
        level,
    }));
    story
}

fn send_at(story: &mut Story, deliver_at_ms: u64) {
    let message = proto::NewMessage {
        envelope: vec![7].into(),
        id: vec![0; 16].into(),
        deliver_at_ms,
        ..Default::default()
    };
    story.run(Operation::Send(proto::Send {
        partition: PARTITION,
        version: 1,
        messages: vec![message],
    }));
}

/// Returns `true` if a message can be received. The message remains visible afterwards.
fn comes(story: &mut Story) -> bool {
    !story.receive(1, 0).0.is_empty()
}

#[test]
fn a_message_for_a_time_of_its_own_waits_for_the_wall_clock_which_may_be_set_meanwhile() {
    // The wall clock moves forward by 30 seconds, moves back by a minute, or stays unchanged.
    for (step_ms, waits_ms) in [
        (30_000, MINUTE_MS - 30_000),
        (-60_000, 2 * MINUTE_MS),
        (0, MINUTE_MS),
    ] {
        let mut story = story(2);
        let sent_ms = story.now_ms;
        send_at(&mut story, sent_ms + MINUTE_MS);
        assert!(!comes(&mut story));
        story.wall_ahead_ms = step_ms;
        story.now_ms = sent_ms + waits_ms - 1;
        assert!(!comes(&mut story), "{step_ms}");
        story.now_ms += 1;
        assert!(comes(&mut story), "{step_ms}");
    }
}

#[test]
fn a_shard_that_older_programs_share_knows_one_clock() {
    let mut story = story(1);
    let sent_ms = story.now_ms;
    story.wall_ahead_ms = 30_000;
    send_at(&mut story, sent_ms + MINUTE_MS);
    story.now_ms = sent_ms + MINUTE_MS - 1;
    assert!(!comes(&mut story));
    assert_eq!(story.replica.shard.wall_ahead_ms(), 0);
    story.now_ms += 1;
    assert!(comes(&mut story));
}

#[test]
fn messages_tell_the_wall_clocks_time_and_are_as_old_as_they_are_when_it_is_set_right() {
    let mut story = story(2);
    let sent_ms = story.now_ms;
    story.wall_ahead_ms = -20_000;
    story.send(0, 1);
    for ahead_ms in [-20_000, 0] {
        story.wall_ahead_ms = ahead_ms;
        story.now_ms += 1_000;
        let outcome = story.run(receive(1, 0));
        let shown_ms = sent_ms.saturating_add_signed(ahead_ms);
        assert_eq!(outcome.messages[0].sent_at.0, shown_ms);
        let first_ms = shown_ms + 1_000;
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
        let view = &story.replica.store;
        let peeked = peek(view, SHARD, partition, MessageState::Visible, None, bounds).unwrap();
        assert_eq!(peeked.messages[0].message.sent_at.0, shown_ms);
        assert_eq!(peeked.messages[0].first_received_at.unwrap().0, first_ms);
    }
}
