//! Tests for publishing to a topic, covering both the topic's shard and the shards of the
//! subscribed queues.

use bytes::Bytes;
use prost::Message;
use squorum_proto::queue::command::Operation;
use squorum_proto::queue::outcome::Kind;
use squorum_proto::queue::{self as proto, RejectionReason};
use squorum_queue::{Limits, copy_bytes, read_outbox};
use squorum_types::limits::DEDUPLICATION_WINDOW_MS;
use squorum_types::{Random, ShardId};

use crate::replica::SHARD;
use crate::scenario::Scenario;

fn scenario(limits: impl FnOnce(&mut Limits), settings: proto::QueueSettings) -> Scenario {
    let mut scenario = Scenario::with(limits, settings);
    scenario.run(Operation::RaiseFeatureLevel(proto::RaiseFeatureLevel {
        level: 4,
    }));
    scenario
}

/// Publishes a 100-byte envelope to the given `(queue, shard)` pairs. `hash` is the deduplication
/// hash for a FIFO topic, or 0 for a standard topic.
fn publish(
    scenario: &mut Scenario,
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
        id: u128::from(scenario.now_ms).to_be_bytes().to_vec().into(),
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
    match scenario
        .run(Operation::Publish(proto::Publish {
            publications,
            ..Default::default()
        }))
        .outcome
        .kind
    {
        Some(Kind::Published(mut published)) => Ok(published.messages.remove(0)),
        Some(Kind::Rejected(rejected)) => Err(rejected.rejection()),
        other => panic!("{other:?}"),
    }
}

fn waiting(scenario: &Scenario, shard: u16) -> Vec<proto::Transfer> {
    read_outbox(
        &scenario.replica.store,
        SHARD,
        ShardId(shard),
        0,
        100,
        1 << 20,
    )
    .unwrap()
}

/// Returns the number of recipients in each pending fan-out batch for `shard`.
fn copies(scenario: &Scenario, shard: u16) -> Vec<usize> {
    let fan_out_batches = waiting(scenario, shard)
        .into_iter()
        .filter_map(|transfer| transfer.fan_out_batch);
    fan_out_batches
        .map(|fan_out_batch| fan_out_batch.recipients.len())
        .collect()
}

#[test]
fn publish_is_rejected_below_its_feature_level() {
    assert_eq!(
        publish(&mut Scenario::standard(), 0, &[(1, 0)]),
        Err(RejectionReason::Malformed)
    );
}

#[test]
fn fan_out_batches_are_split_by_shard_and_by_size() {
    let mut scenario = scenario(|limits| limits.moved_bytes_max = 300, Default::default());
    let recipients = [(1, 0), (2, 1), (3, 0), (4, 1), (5, 0), (6, 1), (7, 1)];
    publish(&mut scenario, 0, &recipients).unwrap();
    assert_eq!(
        (copies(&scenario, 0), copies(&scenario, 1)),
        (vec![3], vec![3, 1])
    );
}

#[test]
fn a_queue_gets_one_copy_despite_retries_and_dropped_recipients() {
    let mut scenario = scenario(|_| (), Default::default());
    publish(&mut scenario, 5, &[(2, 0), (1, 0)]).unwrap();
    let accept = Operation::AcceptTransfers(proto::AcceptTransfers {
        source_shard: 3,
        settled_below: 1,
        transfers: waiting(&scenario, 0),
    });
    let unknown = scenario.run(accept.clone()).outcome.kind;
    assert!(
        matches!(unknown, Some(Kind::Rejected(_))),
        "the transfer should be rejected because queue 2 is unknown"
    );
    scenario.run(Operation::Drop(proto::Drop { queue: 2 }));
    scenario.run(accept.clone());
    scenario.run(accept);
    let (envelopes, _) = scenario.receive_envelopes(10, 1_000);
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
fn a_full_outbox_rejects_the_whole_publish_but_still_accepts_dead_letters() {
    let target = proto::TransferTarget {
        queue: 2,
        partition_count: 1,
        shard_count: 1,
        shards: Vec::new(),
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
    let mut scenario = scenario(
        |limits| (limits.fan_out_batches_max, limits.outbox_max) = (1, 1),
        settings,
    );
    publish(&mut scenario, 0, &[(2, 0)]).unwrap();
    scenario.replica.copy();
    assert_eq!(
        publish(&mut scenario, 5, &[(3, 1), (2, 0)]),
        Err(RejectionReason::OutboxFull)
    );
    assert!(copies(&scenario, 1).is_empty());

    scenario.send(0, 1);
    scenario.receive(1, 10);
    scenario.now_ms += 20;
    scenario.receive(1, 10);
    assert!(waiting(&scenario, 0)[1].message.is_some());

    let truncate = proto::TruncateOutbox {
        target_shard: 0,
        below: 2,
        gone: Vec::new(),
    };
    scenario.run(Operation::TruncateOutbox(truncate));
    publish(&mut scenario, 5, &[(3, 1), (2, 0)]).unwrap();
    assert_eq!(copies(&scenario, 1), [1]);
}

#[test]
fn a_deduplication_id_blocks_for_five_minutes_from_its_first_publication() {
    let mut scenario = scenario(|_| (), Default::default());
    let mut seen = Vec::new();
    for pause_ms in [0, DEDUPLICATION_WINDOW_MS - 1, 1, 1] {
        scenario.now_ms += pause_ms;
        let sent = publish(&mut scenario, 5, &[(1, 0)]).unwrap();
        seen.push((sent.seq, sent.duplicate_of.is_empty()));
    }
    assert_eq!(seen, [(1, true), (1, false), (2, true), (2, false)]);
    assert_eq!(copies(&scenario, 0), [1, 1]);
}

#[test]
fn local_queues_bypass_the_outbox_unless_that_would_reorder_messages() {
    let mut scenario = scenario(|_| (), Default::default());
    let (known, unknown) = ((1, SHARD.0.into()), (2, SHARD.0.into()));
    publish(&mut scenario, 5, &[known]).unwrap();
    publish(&mut scenario, 6, &[known, unknown]).unwrap();
    publish(&mut scenario, 7, &[known]).unwrap();
    publish(&mut scenario, 0, &[known]).unwrap();
    assert_eq!(copies(&scenario, SHARD.0), [2, 1]);
    assert_eq!(scenario.receive_envelopes(10, 1_000).0.len(), 2);
}

#[test]
fn pending_copies_follow_the_outbox_across_restarts() {
    let seed = crate::seed().unwrap_or(1);
    println!("SQUORUM_SEED={seed}");
    let mut random = Random::new(seed);
    let mut scenario = scenario(|_| (), Default::default());
    for _ in 0..200 {
        let shard = 5 + random.below(2) as u16;
        let first = waiting(&scenario, shard).first().map(|it| it.number);
        match (random.below(5), first) {
            (0, _) => scenario.replica.restart(),
            (1 | 2, Some(first)) => {
                scenario.run(Operation::TruncateOutbox(proto::TruncateOutbox {
                    target_shard: shard.into(),
                    below: first + random.below(4),
                    gone: Vec::new(),
                }));
            }
            _ => {
                let recipients = (0..=random.below(4)).map(|queue| (queue, shard.into()));
                publish(&mut scenario, 0, &Vec::from_iter(recipients)).unwrap();
            }
        }
        let batches = waiting(&scenario, shard).into_iter();
        let batches = batches.filter_map(|transfer| transfer.fan_out_batch);
        let expected = batches.map(|batch| copy_bytes(&batch) * batch.recipients.len() as u64);
        let pending = scenario.replica.shard.pending_copies().get(&ShardId(shard));
        assert_eq!(pending.copied().unwrap_or(0), expected.sum::<u64>());
    }
}
