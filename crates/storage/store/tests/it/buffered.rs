use std::collections::BTreeSet;
use std::path::Path;
use std::thread;

use bytes::Bytes;
use squorum_store::conformance::{self, Subject};
use squorum_store::memory::{Fault, MemoryStore, Operation};
use squorum_store::{Buffered, Change, Cursor, Key, SpillOn, Store, View, Write, WriteBatch};
use squorum_types::Random;

struct BufferedSubject {
    store: Buffered<MemoryStore>,
    spill_bytes: usize,
}

impl Subject for BufferedSubject {
    type Store = Buffered<MemoryStore>;

    fn store(&self) -> &Self::Store {
        &self.store
    }

    fn scratch(&self) -> &Path {
        Path::new("unused")
    }

    fn crash(&mut self, seed: u64) {
        self.store = Buffered::new(
            self.store.base().crash(seed),
            self.spill_bytes,
            SpillOn::Caller,
        );
    }
}

fn buffered(spill_bytes: usize) -> Buffered<MemoryStore> {
    Buffered::new(MemoryStore::new(), spill_bytes, SpillOn::Caller)
}

fn key(group: u32, number: u32) -> Key {
    Key::from(group.to_be_bytes()).with(number.to_be_bytes())
}

fn batch<const COUNT: usize>(changes: [(Key, Change); COUNT]) -> WriteBatch {
    let mut batch = WriteBatch::new();
    batch.extend(changes.map(|(key, change)| Write { key, change }));
    batch
}

fn insert(key: Key) -> (Key, Change) {
    (key, Change::Insert(Bytes::from_static(b"value")))
}

fn count(view: &impl View) -> usize {
    let mut cursor = view.scan(&[]..&[0xff]).unwrap();
    std::iter::from_fn(|| cursor.advance().unwrap().then_some(())).count()
}

#[test]
fn conforms() {
    for seed in crate::seed()..crate::seed() + crate::size(2, 200) as u64 {
        println!("SQUORUM_SEED={seed}");
        for spill_bytes in [0, 4_000, 1 << 20] {
            let make = || BufferedSubject {
                store: buffered(spill_bytes),
                spill_bytes,
            };
            conformance::matches_the_model(make(), seed, 4_000);
            conformance::test_all(make, seed, 100);
        }
    }
}

#[test]
fn short_lived_rows_never_reach_the_base() {
    let store = buffered(1_000);
    for number in 0..1_000 {
        let changed = Change::Put(Bytes::from_static(b"another value"));
        store.commit(batch([insert(key(1, number))])).unwrap();
        store.commit(batch([(key(1, number), changed)])).unwrap();
        store
            .commit(batch([(key(1, number), Change::Delete)]))
            .unwrap();
    }
    assert_eq!(store.memory_bytes(), 0);
}

#[test]
fn long_lived_rows_are_spilled_to_the_base() {
    let store = buffered(10_000);
    let base = store.base().clone();
    for number in 0..1_000 {
        store
            .commit(batch([insert(key(number % 3, number))]))
            .unwrap();
        assert!(store.memory_bytes() - base.memory_bytes() < 21_000);
    }
    drop(store);
    assert_eq!(count(&base), 1_000);
}

#[test]
fn a_failed_spill_fails_all_later_writes() {
    for on in [SpillOn::Caller, SpillOn::OwnThread] {
        let store = Buffered::new(MemoryStore::new(), 0, on);
        store.base().inject(Fault {
            operation: Operation::Commit,
            after: 0,
            takes_effect: false,
        });
        let first = store.commit(batch([insert(key(1, 1))]));
        assert!(first.is_err() || on == SpillOn::OwnThread);
        assert!(store.commit(batch([insert(key(2, 1))])).is_err());
        assert!(store.flush().is_err() && store.failure().is_some());
        assert_eq!(count(store.base()), 0);
    }
}

#[test]
fn a_flush_waits_for_a_pending_spill() {
    for seed in 0..200 {
        let store = Buffered::new(MemoryStore::new(), 0, SpillOn::OwnThread);
        store.commit(batch([insert(key(1, 1))])).unwrap();
        assert!(store.contains(&key(1, 1)).unwrap());
        store.flush().unwrap();
        assert_eq!(count(&store.base().crash(seed)), 1);
    }
}

#[test]
fn many_small_rows_fill_the_buffer() {
    let store = buffered(usize::MAX);
    for number in 0..70_000 {
        store.commit(batch([insert(key(1, number))])).unwrap();
    }
    assert_eq!(count(store.base()), 65_536);
}

/// Checks that readers always see exactly one row per group. Each batch deletes a group's only row
/// and inserts a new one, so any other count means that the view is inconsistent.
#[test]
fn readers_see_a_consistent_view_during_commits_and_spills() {
    let store = &Buffered::new(MemoryStore::new(), 900, SpillOn::OwnThread);
    let groups = [0, 1, 1_000];
    let first = groups.map(|group| insert(key(group, 0)));
    store.commit(batch(first)).unwrap();
    store.flush().unwrap();
    thread::scope(|scope| {
        let write = |group| {
            for number in 0..20_000 {
                let delete = (key(group, number), Change::Delete);
                store
                    .commit(batch([delete, insert(key(group, number + 1))]))
                    .unwrap();
                if number % 7 == 0 {
                    store.flush().unwrap();
                }
            }
        };
        let writers = groups.map(|group| scope.spawn(move || write(group)));
        while !writers.iter().all(|writer| writer.is_finished()) {
            let counts = [count(store), count(&store.snapshot()), count(store.base())];
            assert_eq!(counts, [groups.len(); 3]);
        }
    });
}

/// Alternates writes with scans. The first scan of a table builds a sorted index of its keys, so
/// this checks that later writes keep the index up to date.
#[test]
fn scans_between_writes_see_all_tables_in_order() {
    println!("SQUORUM_SEED={}", crate::seed());
    let mut random = Random::new(crate::seed());
    let (store, mut model) = (buffered(4_000), BTreeSet::new());
    let mut random_key = || key(1, (random.below(3) << 24 | random.below(12)) as u32);
    for _ in 0..2_000 {
        let key = random_key();
        let change = match model.remove(&key) {
            true => (key, Change::Delete),
            false => {
                model.insert(key.clone());
                insert(key)
            }
        };
        store.commit(batch([change])).unwrap();
        let (start, end) = (random_key(), random_key());
        let mut cursor = store.scan(&start..&end).unwrap();
        let found = std::iter::from_fn(|| cursor.next().unwrap().map(|(key, _)| Key::from(key)));
        let expected = model.iter().filter(|key| (&start..&end).contains(key));
        assert_eq!(Vec::from_iter(found), Vec::from_iter(expected.cloned()));
    }
}

#[test]
fn commits_are_buffered_while_the_disk_is_full() {
    for on in [SpillOn::Caller, SpillOn::OwnThread] {
        let store = Buffered::new(MemoryStore::new(), 0, on);
        store.base().set_full(true);
        for number in 0..10 {
            store.commit(batch([insert(key(1, number))])).unwrap();
        }
        assert!(store.flush().is_err_and(|error| error.is_no_space()));
        assert!(store.failure().is_some());
        assert_eq!((count(&store), count(store.base())), (10, 0));
        store.base().set_full(false);
        store.flush().unwrap();
        assert_eq!(store.failure(), None);
        assert_eq!(count(store.base()), 10);
    }
}

/// Spills fail at random, and must neither lose a change nor keep a row that has been deleted.
#[test]
fn postponed_spills_are_merged_with_later_commits() {
    println!("SQUORUM_SEED={}", crate::seed());
    let mut random = Random::new(crate::seed());
    let (store, mut model) = (buffered(1_000), BTreeSet::new());
    for _ in 0..2_000 {
        if random.below(20) == 0 {
            store.base().set_full(random.below(2) == 0);
        }
        let key = key(random.below(2) as u32, random.below(12) as u32);
        let change = if model.remove(&key) {
            (key, Change::Delete)
        } else {
            model.insert(key.clone());
            insert(key)
        };
        store.commit(batch([change])).unwrap();
        assert_eq!(count(&store), model.len());
        if random.below(10) == 0 && store.flush().is_ok() {
            assert_eq!(count(store.base()), model.len());
            assert!(
                model
                    .iter()
                    .all(|key| store.base().get(key).unwrap().is_some())
            );
        }
    }
}

#[test]
fn rows_that_are_deleted_while_the_disk_is_full_need_no_space() {
    let store = buffered(0);
    store.base().set_full(true);
    store.commit(batch([insert(key(1, 1))])).unwrap();
    assert!(store.disk_needs().overflow_bytes > 0);
    store.commit(batch([(key(1, 1), Change::Delete)])).unwrap();
    assert_eq!(store.disk_needs().overflow_bytes, 0);
    assert_eq!(store.failure(), None);
}
