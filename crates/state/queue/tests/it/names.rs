//! Tests for named messages, which store schedules.

use squorum_proto::queue::command::Operation;
use squorum_proto::queue::outcome::Kind;
use squorum_proto::queue::{self as proto, RejectionReason};
use squorum_queue::{Limits, list_names, read_name, read_named_message, read_outbox, read_status};
use squorum_types::{PartitionId, QueueId, ShardId};

use crate::replica::SHARD;
use crate::scenario::{PARTITION, RETENTION_MS, Scenario};

const GROUP: PartitionId = PartitionId {
    queue: QueueId(1),
    index: 0,
};
const TARGET: PartitionId = PartitionId {
    queue: QueueId(2),
    index: 0,
};

fn scenario(limits: impl FnOnce(&mut Limits)) -> Scenario {
    let mut scenario = Scenario::with(limits, Default::default());
    let raise = proto::RaiseFeatureLevel { level: 17 };
    scenario.run(Operation::RaiseFeatureLevel(raise));
    scenario
}

fn configure_fifo_target(scenario: &mut Scenario) {
    scenario.run(Operation::Configure(proto::Configure {
        queue: 2,
        version: 1,
        settings: Some(proto::QueueSettings {
            fifo: true,
            retention_ms: RETENTION_MS,
            ..Default::default()
        }),
    }));
}

/// Returns a command that stores a message which is due at `due_ms`, or that only removes the old one.
fn command(name: &str, expected_seq: u64, due_ms: Option<u64>) -> proto::ReplaceNamed {
    proto::ReplaceNamed {
        partition: PARTITION,
        version: 1,
        name: name.to_owned(),
        expected_seq,
        message: due_ms.map(|deliver_at_ms| proto::NewMessage {
            envelope: name.to_owned().into(),
            id: vec![1; 16].into(),
            deliver_at_ms,
            ..Default::default()
        }),
        summary: "summary".into(),
        ..Default::default()
    }
}

/// Returns a command that advances a schedule and sends a message to the FIFO queue on `shard`.
fn run_of(name: &str, expected_seq: u64, shard: u32) -> proto::ReplaceNamed {
    let recipient = proto::Recipient {
        partition: Some(TARGET.into()),
        shard,
        id: vec![2; 16].into(),
        deduplication_hash: vec![expected_seq as u8; 16].into(),
        direct: Some(Default::default()),
        ..Default::default()
    };
    let publication = proto::Publication {
        id: vec![2; 16].into(),
        fan_out_batches: vec![proto::FanOutBatch {
            envelope: "run".into(),
            recipients: vec![recipient],
            group_id: "group".to_owned(),
            ..Default::default()
        }],
        ..Default::default()
    };
    proto::ReplaceNamed {
        publish: Some(proto::Publish {
            publications: vec![publication],
            ..Default::default()
        }),
        ..command(name, expected_seq, Some(1))
    }
}

fn replace(scenario: &mut Scenario, command: proto::ReplaceNamed) -> Result<(), RejectionReason> {
    let outcome = scenario.run(Operation::ReplaceNamed(Box::new(command)));
    match outcome.outcome.kind {
        Some(Kind::Done(_)) => Ok(()),
        Some(Kind::Rejected(rejected)) => Err(rejected.rejection()),
        other => panic!("{other:?}"),
    }
}

fn seq_of(scenario: &Scenario, name: &str) -> Option<u64> {
    let row = read_name(&scenario.replica.store, SHARD, GROUP, name);
    row.unwrap().map(|row| row.seq)
}

fn messages(scenario: &Scenario, partition: PartitionId) -> u64 {
    let status = read_status(&scenario.replica.store, SHARD, partition);
    status.unwrap().map_or(0, |status| status.messages())
}

fn transfers(scenario: &Scenario, shard: ShardId) -> usize {
    let outbox = read_outbox(&scenario.replica.store, SHARD, shard, 0, 100, 1 << 20);
    outbox.unwrap().len()
}

fn names(scenario: &Scenario, range: (&str, &str), count_max: usize) -> Vec<String> {
    let found = list_names(&scenario.replica.store, SHARD, GROUP, range, count_max);
    found.unwrap().into_iter().map(|(name, _)| name).collect()
}

#[test]
fn the_command_is_rejected_below_its_feature_level() {
    let result = replace(&mut Scenario::standard(), command("a", 0, Some(1)));
    assert_eq!(result, Err(RejectionReason::Malformed));
}

#[test]
fn a_name_has_one_message_whatever_the_state_of_the_old_one() {
    let mut scenario = scenario(|_| ());
    let later = Some(scenario.now_ms + 1_000);
    replace(&mut scenario, command("a", 0, later)).unwrap();
    let conflict = Err(RejectionReason::NameConflict);
    assert_eq!(replace(&mut scenario, command("a", 0, later)), conflict);
    // Replace the message while it is delayed, visible and in flight.
    replace(&mut scenario, command("a", 1, Some(1))).unwrap();
    replace(&mut scenario, command("a", 2, later)).unwrap();
    assert_eq!(scenario.receive_envelopes(10, 5_000).0.len(), 0);
    scenario.now_ms += 1_000;
    assert_eq!(scenario.receive_envelopes(10, 5_000).0, ["a"]);
    replace(&mut scenario, command("a", 3, Some(1 << 60))).unwrap();
    assert_eq!(
        (seq_of(&scenario, "a"), messages(&scenario, GROUP)),
        (Some(4), 1)
    );
    let store = &scenario.replica.store;
    let row = read_name(store, SHARD, GROUP, "a").unwrap().unwrap();
    let message = read_named_message(store, SHARD, GROUP, &row).unwrap();
    assert_eq!(message.unwrap().envelope, "a");
    replace(&mut scenario, command("a", 4, None)).unwrap();
    assert_eq!(
        (seq_of(&scenario, "a"), messages(&scenario, GROUP)),
        (None, 0)
    );
    assert_eq!(replace(&mut scenario, run_of("a", 4, 1)), conflict);
}

#[test]
fn a_name_whose_message_is_gone_can_be_replaced() {
    let mut scenario = scenario(|_| ());
    replace(&mut scenario, command("a", 0, Some(1))).unwrap();
    let (_, deliveries) = scenario.receive_envelopes(1, 5_000);
    scenario.delete(deliveries);
    replace(&mut scenario, command("a", 1, Some(1))).unwrap();
    assert_eq!(seq_of(&scenario, "a"), Some(2));
    assert_eq!(messages(&scenario, GROUP), 1);
}

#[test]
fn only_the_first_of_two_attempts_at_a_run_publishes() {
    let mut scenario = scenario(|_| ());
    replace(&mut scenario, command("a", 0, Some(1))).unwrap();
    replace(&mut scenario, run_of("a", 1, 1)).unwrap();
    let second = replace(&mut scenario, run_of("a", 1, 1));
    assert_eq!(second, Err(RejectionReason::NameConflict));
    assert_eq!(transfers(&scenario, ShardId(1)), 1);
}

#[test]
fn a_schedule_does_not_advance_if_the_outbox_is_full() {
    let mut scenario = scenario(|limits| limits.fan_out_batches_max = 1);
    replace(&mut scenario, command("a", 0, Some(1))).unwrap();
    replace(&mut scenario, run_of("a", 1, 1)).unwrap();
    let second = replace(&mut scenario, run_of("a", 2, 1));
    assert_eq!(second, Err(RejectionReason::OutboxFull));
    assert_eq!(
        (seq_of(&scenario, "a"), messages(&scenario, GROUP)),
        (Some(2), 1)
    );
}

#[test]
fn a_run_for_a_fifo_queue_does_not_overtake_one_in_the_outbox() {
    for (is_configured_first, expected) in [(true, (2, 0)), (false, (0, 2))] {
        let mut scenario = scenario(|_| ());
        replace(&mut scenario, command("a", 0, Some(1))).unwrap();
        if is_configured_first {
            configure_fifo_target(&mut scenario);
        }
        replace(&mut scenario, run_of("a", 1, SHARD.0.into())).unwrap();
        configure_fifo_target(&mut scenario);
        replace(&mut scenario, run_of("a", 2, SHARD.0.into())).unwrap();
        assert_eq!(
            (messages(&scenario, TARGET), transfers(&scenario, SHARD)),
            expected
        );
    }
}

#[test]
fn names_are_listed_by_prefix_and_position() {
    let mut scenario = scenario(|_| ());
    for name in ["b2", "a", "b", "c", "b1"] {
        replace(&mut scenario, command(name, 0, Some(1))).unwrap();
    }
    assert_eq!(names(&scenario, ("", ""), 2), ["a", "b"]);
    assert_eq!(names(&scenario, ("b", ""), 9), ["b", "b1", "b2"]);
    assert_eq!(names(&scenario, ("b", "b"), 9), ["b1", "b2"]);
    assert_eq!(names(&scenario, ("b", "c"), 9), [""; 0]);
}

#[test]
fn dropping_the_queue_deletes_its_names() {
    let mut scenario = scenario(|_| ());
    replace(&mut scenario, command("unique-name", 0, Some(1))).unwrap();
    let status = read_status(&scenario.replica.store, SHARD, GROUP).unwrap();
    assert!(status.unwrap().has_names);
    let has_row = |scenario: &Scenario| {
        use squorum_store::{Cursor, View};
        let range = squorum_queue::shard_range(SHARD);
        let mut cursor = scenario
            .replica
            .store
            .scan(&range.start..&range.end)
            .unwrap();
        std::iter::from_fn(|| {
            cursor
                .next()
                .unwrap()
                .map(|(key, _)| key.ends_with(b"unique-name"))
        })
        .any(|is_name| is_name)
    };
    assert!(has_row(&scenario));
    scenario.run(Operation::Drop(proto::Drop { queue: 1 }));
    for _ in 0..10 {
        scenario.run(Operation::Tick(proto::Tick::default()));
    }
    assert!(!has_row(&scenario));
}
