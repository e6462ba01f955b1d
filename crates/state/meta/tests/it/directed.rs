//! Tests for edge cases that the randomized tests do not cover.

use prost::Message;
use squorum_meta::command::{
    BootstrapOutcome, CreateQueueOutcome, DeleteQueue, Purge, PurgeOutcome, SetAttributes, WorkDone,
};
use squorum_meta::{
    Command, FEATURE_LEVEL, FeatureLevel, FeatureLevelError, Meta, MetaError, MetaRejection,
    Outcome, WorkKind, key_range, read,
};
use squorum_proto::meta as proto;
use squorum_store::memory::MemoryStore;
use squorum_store::{Store, View, WriteBatch, digest_range};
use squorum_types::{AttributeChanges, QueueId};

use crate::support::{apply, bootstrap, bootstrapped, create_command, entry, request};

fn digest(view: &impl View) -> u64 {
    let range = key_range();
    digest_range(view, &range.start..&range.end).unwrap()
}

fn one(store: &MemoryStore, meta: &mut Meta, now_ms: u64, command: Command) -> Outcome {
    let mut applied = apply(store, meta, &entry(now_ms, &[command])).unwrap();
    applied.outcomes.pop().unwrap()
}

fn delete(queue: u64) -> Command {
    Command::DeleteQueue(DeleteQueue {
        queue: QueueId(queue),
    })
}

/// An entry that was written by a newer version fails without changing any state.
#[test]
fn unsupported_entries_are_rejected() {
    let newer = FeatureLevel {
        level: FEATURE_LEVEL + 1,
        minimum: FEATURE_LEVEL + 1,
    };
    let error = MetaError::FeatureLevel(FeatureLevelError {
        minimum: FEATURE_LEVEL + 1,
        known: FEATURE_LEVEL,
    });
    // These bytes encode a `Command` that uses field 39, which this version does not define.
    let command = proto::Command::decode([0xba, 0x02, 0x00].as_slice()).unwrap();
    let no_kind = proto::WorkDone {
        queue: 1,
        ..proto::WorkDone::default()
    };
    let no_kind = proto::Command {
        operation: Some(proto::command::Operation::WorkDone(no_kind)),
        ..proto::Command::default()
    };
    let raise = (&Command::RaiseFeatureLevel(newer)).into();
    let unknown = |what| MetaError::UnknownEntry { what };
    let cases = [
        (command, unknown("a command")),
        (no_kind, unknown("a kind of work")),
        (raise, error),
    ];
    for (command, expected) in cases {
        let (store, mut meta) = bootstrapped();
        let before = (meta.clone(), digest(&store));
        let mut entry = entry(
            2_000_000,
            &[create_command("a", AttributeChanges::default(), 1)],
        );
        entry.commands.push(command);
        assert_eq!(apply(&store, &mut meta, &entry), Err(expected));
        assert_eq!((meta, digest(&store)), before);
    }
}

#[test]
fn state_from_a_newer_version_cannot_be_opened() {
    let store = MemoryStore::new();
    let mut batch = WriteBatch::new();
    let row = proto::StateRow {
        format: 2,
        ..proto::StateRow::default()
    };
    batch.put(vec![0, 0, 0, 0, 1], row.encode_to_vec());
    store.commit(batch).unwrap();
    let error = MetaError::UnknownFormat {
        format: 2,
        known: 1,
    };
    assert_eq!(Meta::open(&store), Err(error));

    let (store, meta) = bootstrapped();
    let mut row = proto::ClusterRow::from(meta.cluster().unwrap());
    row.feature_level = Some(proto::FeatureLevel {
        level: FEATURE_LEVEL + 2,
        minimum: FEATURE_LEVEL + 1,
    });
    let mut batch = WriteBatch::new();
    batch.put(vec![0, 0, 0, 0, 3], row.encode_to_vec());
    store.commit(batch).unwrap();
    let error = Meta::open(&store).unwrap_err();
    let (needed, known) = (FEATURE_LEVEL + 1, FEATURE_LEVEL);
    let text = format!(
        "the cluster needs feature level {needed}, but this version of squorum supports only \
         level {known}; use a newer version"
    );
    assert_eq!(error.to_string(), text);
}

#[test]
fn a_damaged_row_is_an_error() {
    let (store, _) = bootstrapped();
    let mut batch = WriteBatch::new();
    batch.put(vec![0, 0, 0, 0, 3], vec![0xff]);
    store.commit(batch).unwrap();
    let error = Meta::open(&store).unwrap_err().to_string();
    assert!(error.contains("ClusterRow"), "{error}");
}

#[test]
fn the_log_clock_advances_in_bounded_steps() {
    let store = MemoryStore::new();
    let mut meta = Meta::open(&store).unwrap();
    let start = 1_700_000_000_000;
    let step = squorum_types::LOG_CLOCK_STEP_MS_MAX;
    let mut run = |now_ms, first_stamp, clock| {
        let entry = proto::Entry {
            now_ms,
            first_stamp,
            wall_ahead_ms: 0,
            commands: Vec::new(),
        };
        apply(&store, &mut meta, &entry).unwrap();
        assert_eq!(meta.clock().0, clock);
    };
    run(start, false, start);
    run(start + 10, false, start + 10);
    run(start - 1, true, start + 10);
    run(start + step * 9, false, start + step + 10);
    run(0, false, start + step + 10);
    run(start + step * 9, true, start + step * 9);
    run(u64::MAX, false, start + step * 10);
}

/// AWS enforces a 60-second wait before a queue can be purged again or recreated. Checks the exact
/// boundaries of both waits, and that retries return the original outcome.
#[test]
fn a_queue_is_created_purged_deleted_and_recreated() {
    let (store, mut meta) = bootstrapped();
    let create = |number| create_command("a", AttributeChanges::default(), number);
    let purge = |number| {
        Command::Purge(Purge {
            queue: QueueId(1),
            request_id: request(number),
            allows_recent_purge: false,
        })
    };
    let mut run = |now_ms, command| one(&store, &mut meta, now_ms, command);
    let purged = |purge_id| Outcome::Purge(PurgeOutcome::Purging { purge_id });
    let id_of = |outcome: Outcome| match outcome {
        Outcome::CreateQueue(CreateQueueOutcome::Created(record)) => Some(record.info.id.0),
        _ => None,
    };

    assert_eq!(id_of(run(1_000_000, create(1))), Some(1));
    assert_eq!(id_of(run(1_000_001, create(1))), Some(1), "a retry");
    assert!(matches!(
        run(1_000_002, create(2)),
        Outcome::CreateQueue(CreateQueueOutcome::Exists(_))
    ));

    assert_eq!(run(1_010_000, purge(3)), purged(1));
    assert_eq!(run(1_010_001, purge(3)), purged(1), "a retry");
    let in_progress = Outcome::Purge(PurgeOutcome::InProgress);
    assert_eq!(run(1_069_999, purge(4)), in_progress);
    assert_eq!(run(1_070_000, purge(4)), purged(2));

    run(1_080_000, delete(1));
    assert_eq!(id_of(run(1_080_001, create(1))), Some(1), "a late retry");
    let deleted_recently = Outcome::CreateQueue(CreateQueueOutcome::DeletedRecently);
    assert_eq!(run(1_139_999, create(5)), deleted_recently);
    assert_eq!(id_of(run(1_140_000, create(5))), Some(2));

    // The deleted queue is still being dropped.
    let items = read::work(&store, None, 10).unwrap();
    let items: Vec<_> = items.iter().map(|item| (item.queue.0, item.kind)).collect();
    assert_eq!(items, [(1, WorkKind::Drop), (2, WorkKind::Configure)]);
    let done = WorkDone {
        queue: QueueId(1),
        kind: WorkKind::Drop,
        number: 0,
        shards: None,
    };
    one(&store, &mut meta, 0, Command::WorkDone(done));
    assert_eq!(read::queue(&store, QueueId(1)).unwrap(), None);
    assert!(read::queue(&store, QueueId(2)).unwrap().is_some());
}

/// A simulated clock can start at time 0. This must not make it look as if the queue had just been
/// purged or deleted.
#[test]
fn time_zero_is_not_treated_as_a_recent_purge_or_deletion() {
    let store = MemoryStore::new();
    let mut meta = Meta::open(&store).unwrap();
    let commands = [
        Command::Bootstrap(bootstrap()),
        create_command("a", AttributeChanges::default(), 1),
        Command::Purge(Purge {
            queue: QueueId(1),
            request_id: request(2),
            allows_recent_purge: false,
        }),
        delete(1),
        create_command("a", AttributeChanges::default(), 3),
    ];
    let applied = apply(&store, &mut meta, &entry(5, &commands)).unwrap();
    let purged = Outcome::Purge(PurgeOutcome::Purging { purge_id: 1 });
    assert_eq!(applied.outcomes[2], purged);
    let deleted = Outcome::CreateQueue(CreateQueueOutcome::DeletedRecently);
    assert_eq!(applied.outcomes[4], deleted);
}

#[test]
fn a_repeated_bootstrap_changes_nothing() {
    let (store, mut meta) = bootstrapped();
    let mut again = bootstrap();
    again.shard_count = 3;
    let outcome = one(&store, &mut meta, 2_000_000, Command::Bootstrap(again));
    let cluster = meta.cluster().unwrap().clone();
    assert_eq!(cluster.shard_count, bootstrap().shard_count);
    assert_eq!(
        outcome,
        Outcome::Bootstrap(BootstrapOutcome::Bootstrapped(Box::new(cluster)))
    );
}

/// Some invalid parameters would break a queue permanently, so the state machine must check them
/// itself rather than trust the proposer.
#[test]
fn invalid_queue_definitions_are_rejected() {
    let (store, mut meta) = bootstrapped();
    let mut rejection = |name: &str, change: fn(&mut squorum_meta::command::CreateQueue)| {
        let Command::CreateQueue(mut create) = create_command(name, AttributeChanges::default(), 1)
        else {
            unreachable!()
        };
        change(&mut create);
        one(&store, &mut meta, 0, Command::CreateQueue(create))
    };
    let malformed = |what| Outcome::Rejected(MetaRejection::Malformed(what));
    assert_eq!(
        rejection("a", |create| create.partition_count = 0),
        malformed("partition count")
    );
    assert_eq!(
        rejection("a.fifo", |create| create.partition_count = 2),
        malformed("partition count")
    );
    assert_eq!(
        rejection("a.fifo", |create| create.attributes.fifo = None),
        malformed("queue name for the kind of queue")
    );
    assert_eq!(
        rejection("a", |create| create.given.content_based_deduplication =
            Some(false)),
        Outcome::Rejected(MetaRejection::FifoOnly {
            attribute: "ContentBasedDeduplication"
        })
    );
    assert_eq!(read::work(&store, None, 1).unwrap(), []);
}

/// Commands that were written by earlier versions have no call ID. Without a call ID, a duplicate
/// is only detected if it repeats the most recent change to the queue. A duplicate of an older
/// command is applied again.
#[test]
fn without_call_ids_only_the_last_change_is_deduplicated() {
    let (store, mut meta) = bootstrapped();
    one(
        &store,
        &mut meta,
        0,
        create_command("a", AttributeChanges::default(), 1),
    );
    let mut set = |delay, number| {
        let changes = AttributeChanges {
            delay_seconds: Some(delay),
            ..AttributeChanges::default()
        };
        let set = SetAttributes {
            queue: QueueId(1),
            changes,
            request_id: request(number),
            rejects_conflicts: false,
        };
        one(&store, &mut meta, 0, Command::SetAttributes(Box::new(set)));
        let info = read::queue(&store, QueueId(1)).unwrap().unwrap().info;
        (info.version, info.attributes.delay_seconds)
    };
    assert_eq!(set(10, 2), (2, 10));
    assert_eq!(set(10, 2), (2, 10));
    assert_eq!(set(20, 3), (3, 20));
    assert_eq!(set(10, 2), (4, 10));
}

/// Each entry does a bounded amount of cleanup, even if many names expire at the same time.
#[test]
fn deleted_names_are_swept_in_batches() {
    let (store, mut meta) = bootstrapped();
    const QUEUES: u64 = 200;
    for number in 1..=QUEUES {
        let create = create_command(&format!("q{number}"), AttributeChanges::default(), number);
        apply(
            &store,
            &mut meta,
            &entry(1_000_000, &[create, delete(number)]),
        )
        .unwrap();
    }
    let remembered = || {
        let mut cursor = store.scan(&[0, 0, 0, 0, 6]..&[0, 0, 0, 0, 8]).unwrap();
        let mut rows = 0;
        while squorum_store::Cursor::next(&mut cursor).unwrap().is_some() {
            rows += 1;
        }
        rows
    };
    let mut tick = |now_ms| {
        let applied = apply(&store, &mut meta, &entry(now_ms, &[Command::Tick])).unwrap();
        (remembered(), applied.background_work)
    };
    assert_eq!(tick(1_059_999), (400, false));
    assert_eq!(tick(1_060_000), (272, true));
    assert_eq!(tick(1_060_000), (144, true));
    assert_eq!(tick(1_060_000), (16, true));
    assert_eq!(tick(1_060_000), (0, false));
    assert_eq!(tick(1_120_000), (0, false));
}
