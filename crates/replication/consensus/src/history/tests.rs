#![allow(clippy::unwrap_used)]

use squorum_log::Log;
use squorum_store::Store;
use squorum_store::memory::MemoryStore;
use tempfile::TempDir;

use super::Comparison::{Absent, Conflict, Present, Purged};
use super::*;
use crate::testing::small_log;

const GROUP: GroupId = GroupId(1);

struct Replica {
    log: Log,
    store: StateStore,
    _directory: TempDir,
}

impl Replica {
    /// Creates a log of `(term, proposal)` pairs that is committed up to the index `committed`. An
    /// empty proposal stands for a blank entry.
    fn new(entries: &[(u64, &str)], committed: usize) -> Replica {
        let directory = tempfile::tempdir().unwrap();
        let log = small_log(directory.path());
        let entries = (0..).zip(entries).map(|(index, (term, proposal))| {
            let tag = u8::from(!proposal.is_empty());
            Entry {
                id: LogId::new(*term, index),
                payload: [&[tag], proposal.as_bytes()].concat().into(),
            }
        });
        let entries: Vec<_> = entries.collect();
        let committed = entries[committed].id;
        log.append(GROUP, entries, Box::new(|_| ())).unwrap();
        log.save_committed(GROUP, committed);
        Replica {
            log,
            store: MemoryStore::new().handle(),
            _directory: directory,
        }
    }

    fn purged(self, term: u64, index: u64) -> Replica {
        let upto = LogId::new(term, index);
        self.log.purge(GROUP, upto, Box::new(|_| ())).unwrap();
        self
    }

    fn history(&self) -> History<'_> {
        History {
            group: GROUP,
            log: &self.log,
            store: &self.store,
        }
    }

    /// Compares the last entry of the history `1:a 2:b 2:c` with this replica.
    fn compare(&self) -> Comparison {
        self.compare_with(&Replica::new(&[(1, "a"), (2, "b"), (2, "c")], 2))
    }

    fn compare_with(&self, other: &Replica) -> Comparison {
        let entry = other.history().last_committed().unwrap().unwrap();
        self.history().compare(entry).unwrap()
    }
}

#[test]
fn histories_that_raft_can_produce_do_not_conflict() {
    let longer = [(1, "a"), (2, "b"), (2, "c"), (3, ""), (3, "d")];
    assert_eq!(Replica::new(&longer, 4).compare(), Present);
    assert_eq!(Replica::new(&longer, 0).compare(), Present);
    assert_eq!(Replica::new(&longer[..2], 1).compare(), Absent);
    assert_eq!(Replica::new(&longer, 4).purged(3, 3).compare(), Purged);
    let uncommitted = [(1, "a"), (1, "x"), (1, "y"), (1, "z")];
    assert_eq!(Replica::new(&uncommitted, 0).compare(), Absent);
}

#[test]
fn other_committed_entries_conflict_in_any_term() {
    for term in 1..=3 {
        let other = [(1, "a"), (term, "x"), (term, "y"), (3, "z")];
        assert_eq!(Replica::new(&other, 3).compare(), Conflict, "term {term}");
    }
    assert_eq!(Replica::new(&[(1, "a"), (3, "")], 1).compare(), Conflict);
    let lower = [(1, "a"), (1, "x"), (1, "y"), (1, "z"), (3, "")];
    assert_eq!(Replica::new(&lower, 4).purged(1, 3).compare(), Conflict);
}

#[test]
fn identical_blank_entries_do_not_hide_a_conflict() {
    let ending_with = |proposal| Replica::new(&[(1, proposal), (2, ""), (3, "")], 2);
    assert_eq!(ending_with("a").compare_with(&ending_with("a")), Present);
    assert_eq!(ending_with("a").compare_with(&ending_with("b")), Conflict);
}
