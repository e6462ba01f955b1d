#![allow(clippy::unwrap_used)]

use std::collections::BTreeSet;

use squorum_proto::queue::command::Operation;
use squorum_proto::queue::outcome::Kind;
use squorum_proto::queue::{Command, Delete, Entry, OpenSession, RejectionReason, SessionBatch};
use squorum_queue::{CommandOutcome, Limits, Shard};
use squorum_store::memory::MemoryStore;
use squorum_store::{Overlay, Store};
use squorum_types::{PartitionId, QueueId, ShardId};

use super::*;

#[test]
fn acknowledges_exactly_the_closed_numbers() {
    let mut numbers = SequenceNumbers::new(7);
    let nothing = |below| Acknowledgement {
        below,
        ranges: Vec::new(),
    };
    assert_eq!(numbers.acknowledgement(), nothing(1));
    for expected in 1..=9 {
        assert_eq!(numbers.open(), expected);
    }
    for number in [1, 2, 4, 5, 7] {
        numbers.close(number);
    }
    let ranges = vec![
        NumberRange { first: 4, last: 5 },
        NumberRange { first: 7, last: 7 },
    ];
    let both = Acknowledgement { below: 3, ranges };
    assert_eq!(numbers.acknowledgement(), both);
    for number in [3, 6, 8, 9] {
        numbers.close(number);
    }
    assert_eq!(numbers.acknowledgement(), nothing(10));
}

#[test]
fn only_unconfirmed_ranges_are_sent_again() {
    let mut numbers = SequenceNumbers::new(7);
    (0..9).for_each(|_| _ = numbers.open());
    numbers.close(3);
    numbers.close(5);
    let first = numbers.acknowledgement();
    assert_eq!(first.ranges.len(), 2);
    // The shard has not confirmed the first acknowledgement, so the next batch must repeat it.
    assert_eq!(numbers.acknowledgement(), first);
    // Extend a range while its acknowledgement is in flight. The shard has then seen only part of
    // the range, so it must be sent again.
    numbers.close(6);
    numbers.acknowledged(&first);
    let second = numbers.acknowledgement();
    assert_eq!(second.ranges, [NumberRange { first: 5, last: 6 }]);
    numbers.acknowledged(&second);
    assert_eq!(numbers.acknowledgement().ranges, []);
    // Closing the number between two ranges merges them.
    numbers.close(4);
    let third = numbers.acknowledgement();
    assert_eq!(third.ranges, [NumberRange { first: 3, last: 6 }]);
    numbers.acknowledged(&third);
    // Closing the most recent number must not acknowledge any number that has not been assigned
    // yet.
    numbers.close(9);
    let fourth = numbers.acknowledgement();
    assert_eq!(fourth.ranges, [NumberRange { first: 9, last: 9 }]);
    assert_eq!(numbers.open(), 10);
    numbers.acknowledged(&fourth);
    assert_eq!(numbers.acknowledgement().ranges, []);
    assert_eq!(numbers.acknowledgement().below, 1);
}

#[test]
fn no_range_is_starved() {
    let mut numbers = SequenceNumbers::new(7);
    let count = 3 * RANGES_MAX as u64 + 10;
    for number in 1..=2 * count {
        assert_eq!(numbers.open(), number);
    }
    for number in 1..=count {
        numbers.close(2 * number);
    }
    // We never mark an acknowledgement as received, so every range must be sent repeatedly.
    for _ in 0..3 {
        let mut sent = BTreeSet::new();
        for _ in 0..4 {
            let acknowledgement = numbers.acknowledgement();
            assert_eq!(acknowledgement.ranges.len(), RANGES_MAX);
            assert!(acknowledgement.ranges.is_sorted_by_key(|range| range.first));
            sent.extend(acknowledgement.ranges.iter().map(|range| range.first));
        }
        assert_eq!(sent, (1..=count).map(|number| 2 * number).collect());
    }
}

/// A test fixture that consists of a shard and a single gateway session.
struct Fixture {
    store: MemoryStore,
    shard: Shard,
    numbers: SequenceNumbers,
}

impl Fixture {
    fn new() -> Fixture {
        let store = MemoryStore::new();
        let shard = Shard::open(&store, ShardId(1), Limits::default()).unwrap();
        let mut fixture = Fixture {
            store,
            shard,
            numbers: SequenceNumbers::new(7),
        };
        let opens = fixture.numbers.open();
        fixture.submit(vec![(opens, Operation::OpenSession(OpenSession {}))], false);
        fixture.numbers.close(opens);
        fixture
    }

    /// Applies a batch of deletes to the shard and marks its acknowledgement as received. If `lost`
    /// is set, this simulates losing the batch instead.
    fn delete(&mut self, numbers: &[u64], lost: bool) -> Vec<CommandOutcome> {
        let partition = PartitionId {
            queue: QueueId(1),
            index: 0,
        };
        let delete = Delete {
            partition: Some(partition.into()),
            version: 1,
            deliveries: Vec::new(),
        };
        let deletes = numbers.iter();
        let deletes = deletes.map(|number| (*number, Operation::Delete(delete.clone())));
        self.submit(deletes.collect(), lost)
    }

    fn submit(&mut self, commands: Vec<(u64, Operation)>, lost: bool) -> Vec<CommandOutcome> {
        let acknowledgement = self.numbers.acknowledgement();
        let commands = commands.into_iter().map(|(number, operation)| Command {
            number,
            operation: Some(operation),
            restore_number: 0,
        });
        let batch = SessionBatch {
            session: self.numbers.session,
            acknowledged_below: acknowledgement.below,
            acknowledged: acknowledgement.ranges.clone(),
            commands: commands.collect(),
        };
        let entry = Entry {
            now_ms: 1_700_000_000_000,
            first_stamp: true,
            wall_ahead_ms: 0,
            batches: vec![batch],
            clock_restore: 0,
            move_bytes_max: None,
        };
        if lost {
            return Vec::new();
        }
        let mut overlay = Overlay::new(&self.store);
        let applied = self.shard.apply(&mut overlay, &entry, true).unwrap();
        let batch = overlay.into_batch();
        self.store.commit(batch).unwrap();
        self.numbers.acknowledged(&acknowledgement);
        applied.outcomes
    }
}

fn is_rejected_with(outcome: &CommandOutcome, rejection: RejectionReason) -> bool {
    matches!(&outcome.outcome.kind, Some(Kind::Rejected(rejected)) if rejected.rejection() == rejection)
}

/// Checks that slow clients cannot make the shard run out of space for outcomes.
///
/// The test leaves every second sequence number open, which produces the largest possible number of
/// ranges to acknowledge. It also drops some batches along with their acknowledgements.
#[test]
fn open_numbers_do_not_fill_the_window_of_a_shard() {
    for stay_open in [1_000, 4_000] {
        let mut fixture = Fixture::new();
        let mut open = BTreeSet::new();
        let mut passed = 0;
        for round in 0.. {
            let batch: Vec<u64> = (0..100).map(|_| fixture.numbers.open()).collect();
            let outcomes = fixture.delete(&batch, round % 7 == 3);
            for outcome in &outcomes {
                let full = is_rejected_with(outcome, RejectionReason::WindowFull);
                assert!(
                    !full,
                    "window is full after {passed} closed and {} open numbers",
                    open.len()
                );
            }
            for number in batch {
                if open.len() < stay_open && number % 2 == 0 {
                    open.insert(number);
                } else {
                    fixture.numbers.close(number);
                    passed += 1;
                }
            }
            if passed >= 100_000 {
                break;
            }
        }
        // Resubmitting a command whose sequence number is still open must return its original
        // outcome.
        let first = *open.first().unwrap();
        let again = fixture.delete(&[first], false);
        assert!(is_rejected_with(&again[0], RejectionReason::VersionUnknown));
        // Resubmitting a command whose sequence number has been closed must fail.
        let closed = fixture.delete(&[first + 1], false);
        assert!(is_rejected_with(&closed[0], RejectionReason::Session));
    }
}
