//! Tests how the topic's shard and the recipient's shard process publications.

use bytes::Bytes;
use prost::Message;
use squorum_proto::queue::command::Operation;
use squorum_proto::queue::outcome::Kind;
use squorum_proto::queue::{self as proto, RejectionReason};
use squorum_queue::{Limits, read_outbox};
use squorum_types::ShardId;
use squorum_types::limits::DEDUPLICATION_WINDOW_MS;

use crate::replica::SHARD;
use crate::story::Story;

fn story(limits: impl FnOnce(&mut Limits), settings: proto::QueueSettings) -> Story {
    let mut story = Story::with(limits, settings);
    story.run(Operation::RaiseFeatureLevel(proto::RaiseFeatureLevel {
        level: 4,
    }));
    story
}

/// Publishes a 100-byte envelope to the given `(queue, shard)` pairs. A `hash` of 0 selects a
/// standard topic.
fn publish(
    story: &mut Story,
    hash: u8,
    recipients: &[(u64, u32)],
) -> Result<proto::SentMessage, RejectionReason> {
    let recipients = recipients.iter().map(|&(queue, shard)| proto::Recipient {
        partition: Some(proto::Partition { queue, index: 0 }),
        shard,
        subscription: vec![queue as u8; 16].into(),
        id: vec![9; 16].into(),
        ..Default::default()
    });
    let envelope = proto::MessageEnvelope {
        body: vec![7; 98].into(),
        ..Default::default()
    };
    let publications = vec![proto::Publication {
        id: u128::from(story.now_ms).to_be_bytes().to_vec().into(),
        deduplication_hash: if hash == 0 {
            Bytes::new()
        } else {
            vec![hash; 16].into()
        },
        fan_out_batches: vec![proto::FanOutBatch {
            envelope: envelope.encode_to_vec().into(),
            recipients: recipients.collect(),
            ..Default::default()
        }],
    }];
    match story
        .run(Operation::Publish(proto::Publish { publications }))
        .outcome
        .kind
    {
        Some(Kind::Published(mut published)) => Ok(published.messages.remove(0)),
        Some(Kind::Rejected(rejected)) => Err(rejected.rejection()),
        other => panic!("{other:?}"),
    }
}

fn waiting(story: &Story, shard: u16) -> Vec<proto::Transfer> {
    read_outbox(&story.replica.store, SHARD, ShardId(shard), 0, 100, 1 << 20).unwrap()
}

/// Returns the number of recipients in each pending fan-out batch for `shard`.
fn copies(story: &Story, shard: u16) -> Vec<usize> {
    let fan_out_batches = waiting(story, shard)
        .into_iter()
        .filter_map(|transfer| transfer.fan_out_batch);
    fan_out_batches
        .map(|fan_out_batch| fan_out_batch.recipients.len())
        .collect()
}

#[test]
fn nothing_is_published_below_the_level() {
    assert_eq!(
        publish(&mut Story::begin(), 0, &[(1, 0)]),
        Err(RejectionReason::Malformed)
    );
}

#[test]
fn a_body_crosses_once_for_each_shard_unless_its_copies_are_too_much_for_an_entry() {
    let mut story = story(|limits| limits.moved_bytes_max = 300, Default::default());
    let recipients = [(1, 0), (2, 1), (3, 0), (4, 1), (5, 0), (6, 1), (7, 1)];
    publish(&mut story, 0, &recipients).unwrap();
    assert_eq!(
        (copies(&story, 0), copies(&story, 1)),
        (vec![3], vec![3, 1])
    );
}

#[test]
fn a_queue_gets_one_copy_however_often_the_fan_out_batch_comes_and_whoever_else_is_gone() {
    let mut story = story(|_| (), Default::default());
    publish(&mut story, 5, &[(2, 0), (1, 0)]).unwrap();
    let accept = Operation::AcceptTransfers(proto::AcceptTransfers {
        source_shard: 3,
        settled_below: 1,
        transfers: waiting(&story, 0),
    });
    let unknown = story.run(accept.clone()).outcome.kind;
    assert!(
        matches!(unknown, Some(Kind::Rejected(_))),
        "the transfer should be rejected because queue 2 is unknown"
    );
    story.run(Operation::Drop(proto::Drop { queue: 2 }));
    story.run(accept.clone());
    story.run(accept);
    let (envelopes, _) = story.receive_whole(10, 1_000);
    assert_eq!(envelopes.len(), 1);
    let envelope = proto::MessageEnvelope::decode(envelopes[0].clone()).unwrap();
    let addressee = envelope.addressee.unwrap();
    assert_eq!(
        (
            envelope.body.len(),
            addressee.subscription[0],
            addressee.seq
        ),
        (98, 1, 1)
    );
}

#[test]
fn a_full_outbox_refuses_the_whole_publish_and_dead_letters_go_on() {
    let target = proto::TransferTarget {
        queue: 2,
        partition_count: 1,
        shard_count: 1,
    };
    let dead_letters = proto::DeadLetters {
        receives_max: 1,
        target: Some(target),
        source_arn: String::new(),
    };
    let settings = proto::QueueSettings {
        dead_letters: Some(dead_letters),
        ..Default::default()
    };
    let mut story = story(
        |limits| (limits.fan_out_batches_max, limits.outbox_max) = (1, 1),
        settings,
    );
    publish(&mut story, 0, &[(2, 0)]).unwrap();
    story.replica.copy();
    assert_eq!(
        publish(&mut story, 5, &[(3, 1), (2, 0)]),
        Err(RejectionReason::OutboxFull)
    );
    assert!(copies(&story, 1).is_empty());

    story.send(0, 1);
    story.receive(1, 10);
    story.now_ms += 20;
    story.receive(1, 10);
    assert!(waiting(&story, 0)[1].message.is_some());

    let truncate = proto::TruncateOutbox {
        target_shard: 0,
        below: 2,
        gone: Vec::new(),
    };
    story.run(Operation::TruncateOutbox(truncate));
    publish(&mut story, 5, &[(3, 1), (2, 0)]).unwrap();
    assert_eq!(copies(&story, 1), [1]);
}

#[test]
fn a_deduplication_id_blocks_for_five_minutes_from_its_first_publication() {
    let mut story = story(|_| (), Default::default());
    let mut seen = Vec::new();
    for pause_ms in [0, DEDUPLICATION_WINDOW_MS - 1, 1, 1] {
        story.now_ms += pause_ms;
        let sent = publish(&mut story, 5, &[(1, 0)]).unwrap();
        seen.push((sent.seq, sent.duplicate_of.is_empty()));
    }
    assert_eq!(seen, [(1, true), (1, false), (2, true), (2, false)]);
    assert_eq!(copies(&story, 0), [1, 1]);
}

#[test]
fn the_own_queues_get_their_copies_at_once_unless_that_breaks_an_order() {
    let mut story = story(|_| (), Default::default());
    let (known, unknown) = ((1, SHARD.0.into()), (2, SHARD.0.into()));
    publish(&mut story, 5, &[known]).unwrap();
    publish(&mut story, 6, &[known, unknown]).unwrap();
    publish(&mut story, 7, &[known]).unwrap();
    publish(&mut story, 0, &[known]).unwrap();
    assert_eq!(copies(&story, SHARD.0), [2, 1]);
    assert_eq!(story.receive_whole(10, 1_000).0.len(), 2);
}
