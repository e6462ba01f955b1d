//! Tests that a client's call takes effect only once, even if it is retried through a different
//! node.

use squorum_meta::command::{
    AddPermission, Bootstrap, DeleteQueue, DeleteQueueOutcome, PermissionOutcome, Purge,
    PurgeOutcome, RemovePermission, TagQueue, TagsOutcome, WorkDone,
};
use squorum_meta::{
    ATTEMPT_RETENTION_MS, ATTEMPTS_MAX, Command, FeatureLevel, Meta, MetaRejection, Outcome,
    WorkKind, read,
};
use squorum_proto::meta as proto;
use squorum_store::memory::MemoryStore;
use squorum_store::{Cursor, View};
use squorum_types::{AccountId, Attempt, AttributeChanges, Permission, PermissionError, QueueId};

use crate::support::{apply, bootstrap, create_command, entry, request};

const QUEUE: QueueId = QueueId(1);
const START_MS: u64 = 1_000_000;

struct Run {
    store: MemoryStore,
    meta: Meta,
    /// A counter for generating the call IDs that a node attaches to its proposals. Unlike the
    /// client's call ID, the node's call ID is different for every attempt.
    calls: u64,
}

impl Run {
    /// Creates a cluster at the given feature level, with one queue.
    fn new(level: u32) -> Run {
        let store = MemoryStore::new();
        let meta = Meta::open(&store).unwrap();
        let calls = 0;
        let mut run = Run { store, meta, calls };
        let bootstrap = Bootstrap {
            feature_level: FeatureLevel::at(level),
            ..bootstrap()
        };
        let create = create_command("a", AttributeChanges::default(), 1);
        for command in [Command::Bootstrap(bootstrap), create] {
            run.apply(START_MS, (&command).into());
        }
        run
    }

    fn attempt(&mut self, call: u8, number: u32, command: &Command) -> Outcome {
        self.attempt_at(START_MS, call, number, command)
    }

    fn attempt_at(&mut self, now_ms: u64, call: u8, number: u32, command: &Command) -> Outcome {
        self.calls += 1;
        let call = [call; 16];
        let attempt = Attempt { call, number };
        self.apply(
            now_ms,
            command.encode_with_attempt(request(self.calls), attempt),
        )
    }

    fn apply(&mut self, now_ms: u64, command: proto::Command) -> Outcome {
        let entry = proto::Entry {
            commands: vec![command],
            first_stamp: true,
            ..entry(now_ms, &[])
        };
        let applied = apply(&self.store, &mut self.meta, &entry);
        applied.unwrap().outcomes.pop().unwrap()
    }

    fn tag(&self) -> String {
        let tags = read::tags(&self.store, QUEUE).unwrap().unwrap();
        tags["k"].clone()
    }

    /// Counts the rows in the two tables that store attempts.
    fn rows(&self) -> usize {
        let mut cursor = self.store.scan(&[0, 0, 0, 0, 14]..&[0, 0, 0, 0, 16]);
        let cursor = cursor.as_mut().unwrap();
        let mut rows = 0;
        while cursor.advance().unwrap() {
            rows += 1;
        }
        rows
    }
}

/// Builds a purge command. The request ID is a parameter because a node generates a new one for
/// every attempt.
fn purge(number: u64) -> Command {
    Command::Purge(Purge {
        queue: QUEUE,
        request_id: request(number),
        allows_recent_purge: false,
    })
}

fn delete(queue: u64) -> Command {
    let queue = QueueId(queue);
    Command::DeleteQueue(DeleteQueue { queue })
}

fn tag(value: &str) -> Command {
    Command::TagQueue(Box::new(TagQueue {
        queue: QUEUE,
        tags: [("k".to_owned(), value.to_owned())].into(),
        controls: None,
    }))
}

fn add(number: u64) -> Command {
    Command::AddPermission(Box::new(AddPermission {
        queue: QUEUE,
        permission: Permission {
            label: "l".to_owned(),
            accounts: vec![AccountId::default()],
            actions: vec!["SendMessage".to_owned()],
        },
        request_id: request(number),
    }))
}

fn remove(number: u64) -> Command {
    Command::RemovePermission(Box::new(RemovePermission {
        queue: QUEUE,
        label: "l".to_owned(),
        request_id: request(number),
    }))
}

const CHANGED: Outcome = Outcome::Permission(PermissionOutcome::Changed);
const TAGGED: Outcome = Outcome::Tags(TagsOutcome::Changed);
const PURGED: Outcome = Outcome::Purge(PurgeOutcome::Purging { purge_id: 1 });

fn permission_rejected(rejection: PermissionError) -> Outcome {
    Outcome::Permission(PermissionOutcome::Rejected(rejection))
}

#[test]
fn a_retry_returns_the_original_outcome() {
    let mut run = Run::new(2);
    for number in 1..4 {
        assert_eq!(run.attempt(1, number, &purge(number.into())), PURGED);
    }
    let too_early = Outcome::Purge(PurgeOutcome::InProgress);
    assert_eq!(run.attempt(2, 1, &purge(9)), too_early, "another call");

    assert_eq!(run.attempt(3, 1, &add(10)), CHANGED);
    assert_eq!(run.attempt(4, 1, &remove(11)), CHANGED);
    assert_eq!(run.attempt(3, 2, &add(12)), CHANGED);
    let missing = permission_rejected(PermissionError::LabelMissing);
    assert_eq!(run.attempt(5, 1, &remove(13)), missing);
}

/// When a client retries a deletion, the node can no longer find the queue by name, so it uses 0 as
/// the queue ID in its proposal. The result should be the outcome of the first attempt, which
/// contains the real queue ID.
#[test]
fn a_retried_deletion_succeeds_after_the_queue_is_dropped() {
    let mut run = Run::new(2);
    let dropping = Outcome::DeleteQueue(DeleteQueueOutcome::Dropping(QUEUE));
    assert_eq!(run.attempt(1, 1, &delete(QUEUE.0)), dropping);
    let dropped = Command::WorkDone(WorkDone {
        queue: QUEUE,
        kind: WorkKind::Drop,
        number: 0,
        shards: None,
    });
    run.apply(START_MS, (&dropped).into());
    assert_eq!(run.attempt(1, 2, &delete(0)), dropping);
    let next = create_command("a", AttributeChanges::default(), 2);
    run.apply(START_MS + 60_000, (&next).into());
    assert_eq!(run.attempt(1, 3, &delete(2)), dropping);
    let queue = read::queue(&run.store, QueueId(2)).unwrap();
    assert!(
        !queue.unwrap().dropping,
        "a new queue with the same name must survive"
    );
}

#[test]
fn a_late_attempt_has_no_effect() {
    let mut run = Run::new(2);
    assert_eq!(run.attempt(1, 2, &tag("second")), TAGGED);
    assert_eq!(run.attempt(2, 1, &tag("other")), TAGGED);
    assert_eq!(run.attempt(1, 1, &tag("first")), TAGGED);
    assert_eq!(run.tag(), "other");

    let missing = permission_rejected(PermissionError::LabelMissing);
    assert_eq!(run.attempt(3, 2, &remove(1)), missing);
    assert_eq!(run.attempt(3, 1, &remove(1)), missing);
    assert_eq!(run.attempt(4, 1, &add(2)), CHANGED);
    let late = Outcome::Rejected(MetaRejection::LateAttempt);
    assert_eq!(run.attempt(3, 1, &remove(3)), late);
    // A call that was rejected is executed again when it is retried.
    assert_eq!(run.attempt(3, 3, &remove(4)), CHANGED);
}

#[test]
fn a_repeated_first_attempt_starts_a_new_call() {
    let mut run = Run::new(2);
    run.attempt(1, 1, &tag("first"));
    run.attempt(1, 1, &tag("second"));
    assert_eq!(run.tag(), "second");

    assert_eq!(run.attempt(2, 1, &add(1)), CHANGED);
    let twice = permission_rejected(PermissionError::LabelExists);
    assert_eq!(run.attempt(2, 1, &add(2)), twice);
    assert_eq!(
        run.attempt(2, 2, &add(3)),
        twice,
        "a retry of the second call"
    );
}

#[test]
fn attempt_numbers_are_ignored_at_level_1() {
    let (mut numbered, mut plain) = (Run::new(1), Run::new(1));
    for number in 1..4 {
        let command = purge(number.into());
        let outcome = numbered.attempt(1, number, &command);
        let call = request(number.into());
        assert_eq!(
            outcome,
            plain.apply(START_MS, command.encode_with_call(call))
        );
        assert_eq!(numbered.meta.digest(), plain.meta.digest());
    }
    assert_eq!(numbered.rows(), 0);
}

#[test]
fn a_call_expires_after_its_last_attempt() {
    let mut run = Run::new(2);
    run.attempt(1, 1, &tag("first"));
    run.attempt(2, 1, &tag("other"));
    let second = START_MS + ATTEMPT_RETENTION_MS - 1;
    run.attempt_at(second, 1, 2, &tag("again"));
    assert_eq!(run.tag(), "other");
    run.apply(second + 1, (&Command::Tick).into());
    assert_eq!(
        run.rows(),
        2,
        "the other call and the earlier attempt should have expired"
    );
    run.attempt_at(second + ATTEMPT_RETENTION_MS - 1, 1, 3, &tag("again"));
    assert_eq!(run.tag(), "other");
    let end = second + 2 * ATTEMPT_RETENTION_MS;
    run.apply(end, (&Command::Tick).into());
    assert_eq!(run.rows(), 0);
    run.attempt_at(end, 1, 4, &tag("anew"));
    assert_eq!(run.tag(), "anew");
}

#[test]
fn attempts_are_bounded_and_swept_in_batches() {
    let mut run = Run::new(2);
    let most = ATTEMPTS_MAX as usize;
    let attempts = (0..=ATTEMPTS_MAX).map(|call| {
        let call = request(call).0;
        let attempt = tag("many").encode_with_attempt(request(0), Attempt { call, number: 1 });
        proto::Command {
            call_id: Vec::new().into(),
            ..attempt
        }
    });
    let attempts: Vec<_> = attempts.collect();
    for commands in attempts.chunks(4096) {
        let entry = proto::Entry {
            commands: commands.to_vec(),
            ..entry(START_MS, &[])
        };
        apply(&run.store, &mut run.meta, &entry).unwrap();
    }
    assert_eq!(run.rows(), 2 * most);
    let tick = proto::Entry {
        first_stamp: true,
        ..entry(START_MS + ATTEMPT_RETENTION_MS, &[Command::Tick])
    };
    let applied = apply(&run.store, &mut run.meta, &tick).unwrap();
    assert_eq!(run.rows(), 2 * (most - 64));
    assert!(applied.background_work);
}

#[test]
fn attempt_number_zero_is_rejected() {
    let mut run = Run::new(2);
    let rejected = Outcome::Rejected(MetaRejection::Malformed("attempt"));
    assert_eq!(run.attempt(1, 0, &tag("v")), rejected);
}
