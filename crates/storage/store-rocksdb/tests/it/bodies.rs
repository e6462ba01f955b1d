//! Tests for message bodies that are stored outside the LSM tree.

use std::collections::BTreeMap;
use std::ops::Range;
use std::path::{Path, PathBuf};

use bytes::Bytes;
use squorum_store::conformance::Subject;
use squorum_store::{BODY_TABLE, Change, Cursor, Store, StoreError, View, Write, WriteBatch};
use squorum_store_rocksdb::{Options, RocksStore};
use squorum_types::Random;

use crate::conformance::Real;

pub(crate) const BODY_BYTES: u64 = 64 << 10;

type Rows = BTreeMap<Bytes, Bytes>;

fn owner(group: u8, partition: u8) -> Bytes {
    [&[0, 0, 0, group, BODY_TABLE][..], &[0; 9], &[partition]]
        .concat()
        .into()
}

pub(crate) fn key(group: u8, partition: u8, seq: u8) -> Bytes {
    [&owner(group, partition)[..], &[seq]].concat().into()
}

pub(crate) fn group_range(group: u8) -> Range<Bytes> {
    vec![0, 0, 0, group].into()..vec![0, 0, 0, group + 1].into()
}

pub(crate) fn open(path: &Path) -> RocksStore {
    let store = RocksStore::open(path, &Options::default()).unwrap();
    store.enable_body_files();
    store
}

pub(crate) fn send(store: &RocksStore, seqs: Range<u8>) {
    let mut batch = WriteBatch::new();
    seqs.for_each(|seq| batch.put(key(1, 0, seq), vec![seq; BODY_BYTES as usize]));
    store.commit(batch).unwrap();
}

pub(crate) fn delete(store: &RocksStore, seqs: Range<u8>) {
    let mut batch = WriteBatch::new();
    seqs.for_each(|seq| batch.delete(key(1, 0, seq)));
    store.commit(batch).unwrap();
}

pub(crate) fn files(path: &Path) -> Vec<PathBuf> {
    let entries = std::fs::read_dir(path.join("bodies")).into_iter().flatten();
    entries.map(|entry| entry.unwrap().path()).collect()
}

pub(crate) fn rows(view: &impl View) -> Rows {
    let (mut cursor, mut rows) = (view.scan(&[]..&[u8::MAX; 32]).unwrap(), Rows::new());
    while let Some((key, value)) = cursor.next().unwrap() {
        let read = view.get(key).unwrap().unwrap();
        assert!(read == value);
        rows.insert(Bytes::copy_from_slice(key), read);
    }
    rows
}

#[test]
fn files_are_written_only_when_enabled_and_worthwhile() {
    let directory = tempfile::tempdir().unwrap();
    let store = RocksStore::open(directory.path(), &Options::default()).unwrap();
    send(&store, 0..10);
    store.enable_body_files();
    send(&store, 10..13);
    assert!(!directory.path().join("bodies").exists());
    send(&store, 13..213);
    assert_eq!(files(directory.path()).len(), 2);
    assert_eq!(rows(&store).len(), 213);
    delete(&store, 0..63);
    let partitions = [owner(1, 0)..owner(1, 1), owner(1, 1)..owner(1, 2)];
    assert_eq!(store.disk_bytes(&partitions), [150 * BODY_BYTES, 0]);
    drop(store);
    let store = RocksStore::open(directory.path(), &Options::default()).unwrap();
    send(&store, 0..10);
    assert_eq!(files(directory.path()).len(), 3);
}

#[test]
fn a_snapshot_keeps_only_the_files_that_it_can_see() {
    let directory = tempfile::tempdir().unwrap();
    let store = open(directory.path());
    send(&store, 0..10);
    let (snapshot, visible) = (store.snapshot(), files(directory.path()));
    send(&store, 10..20);
    delete(&store, 0..20);
    store.collect_garbage().unwrap();
    assert_eq!(files(directory.path()).len(), 2);
    store.flush().unwrap();
    assert_eq!(files(directory.path()), visible);
    assert_eq!(rows(&snapshot).len(), 10);
    drop(snapshot);
    store.collect_garbage().unwrap();
    assert!(files(directory.path()).is_empty());
}

#[test]
fn relocation_respects_its_space_limit() {
    let directory = tempfile::tempdir().unwrap();
    let store = open(directory.path());
    send(&store, 0..20);
    delete(&store, 3..18);
    let before = rows(&store);
    assert!(!store.reclaim(5 * BODY_BYTES - 1).unwrap());
    assert!(store.reclaim(5 * BODY_BYTES).unwrap());
    let sizes = files(directory.path())
        .into_iter()
        .map(|it| it.metadata().unwrap().len() / BODY_BYTES);
    assert_eq!(Vec::from_iter(sizes), [5]);
    assert!(rows(&store) == before);
}

#[test]
fn relocation_pauses_while_a_snapshot_keeps_the_old_files() {
    let directory = tempfile::tempdir().unwrap();
    let store = open(directory.path());
    send(&store, 0..10);
    send(&store, 10..20);
    let snapshot = store.snapshot();
    delete(&store, 5..15);
    for _ in 0..3 {
        store.reclaim(5 * BODY_BYTES).unwrap();
    }
    assert_eq!(files(directory.path()).len(), 3);
    drop(snapshot);
    delete(&store, 0..20);
    store.reclaim(0).unwrap();
    assert!(files(directory.path()).is_empty());
}

#[test]
fn a_commit_that_cannot_write_its_second_file_has_no_effect() {
    let directory = tempfile::tempdir().unwrap();
    let store = open(directory.path());
    send(&store, 0..10);
    let before = rows(&store);
    let obstacle = directory.path().join("bodies/1-00000003.body");
    std::fs::create_dir(&obstacle).unwrap();
    let mut batch = WriteBatch::new();
    (0..200).for_each(|seq| batch.put(key(1, 0, seq), vec![!seq; BODY_BYTES as usize]));
    assert!(matches!(store.commit(batch), Err(StoreError::Io(_))));
    assert!(rows(&store) == before);

    std::fs::remove_dir(obstacle).unwrap();
    store.flush().unwrap();
    assert_eq!(files(directory.path()).len(), 2);
    drop(store);
    assert!(rows(&open(directory.path())) == before);
    assert_eq!(files(directory.path()).len(), 1);
}

#[test]
fn damage_to_bodies_without_outlines_is_reported_as_corruption() {
    let directory = tempfile::tempdir().unwrap();
    let store = open(directory.path());
    send(&store, 0..10);
    store.flush().unwrap();
    store.check().unwrap();
    let file = files(directory.path()).remove(0);
    let intact = std::fs::read(&file).unwrap();
    let flipped = |at: usize| [&intact[..at], &[!intact[at]], &intact[at + 1..]].concat();
    for damaged in [intact[..99].to_vec(), flipped(7)] {
        std::fs::write(&file, damaged).unwrap();
        assert!(matches!(store.check(), Err(StoreError::Corruption(_))));
    }
    assert!(store.get(&key(1, 0, 0)).is_err());
    assert!(store.get(&key(1, 0, 1)).is_ok());
    assert!(store.damage().first().is_some());
    drop(store);
    std::fs::write(&file, &intact[..99]).unwrap();
    let reopened = RocksStore::open(directory.path(), &Options::default());
    assert!(reopened.unwrap_err().to_string().ends_with("is truncated"));
    std::fs::remove_file(file).unwrap();
    let reopened = RocksStore::open(directory.path(), &Options::default());
    assert!(matches!(reopened, Err(StoreError::Corruption(_))));
}

#[test]
fn reads_and_relocations_can_run_during_commits() {
    let directory = tempfile::tempdir().unwrap();
    let store = open(directory.path());
    std::thread::scope(|scope| {
        let writer = scope.spawn(|| {
            for _ in 0..crate::size(30, 1_000) {
                send(&store, 0..12);
                delete(&store, 0..6);
                store.flush().unwrap();
                delete(&store, 6..12);
                assert!(rows(&store).is_empty());
            }
        });
        while !writer.is_finished() {
            store.reclaim(u64::MAX).unwrap();
            store.check().unwrap();
        }
    });
}

fn random_batch(random: &mut Random, model: &mut Rows) -> WriteBatch {
    let mut batch = WriteBatch::new();
    for _ in 0..random.below(80) {
        let [group, partition, seq] = [2, 2, 16].map(|bound| random.below(bound) as u8);
        let key = key(group + 1, partition, seq);
        let words = [2, 100, 8_000, 8_000][random.below(4) as usize];
        let value = Bytes::from((random.next_u64() >> 1).to_be_bytes().repeat(words));
        let change = if random.below(3) == 0 {
            model.remove(&key);
            Change::Delete
        } else if model.insert(key.clone(), value.clone()).is_none() {
            Change::Insert(value)
        } else {
            Change::Put(value)
        };
        batch.push(Write::new(key, change));
    }
    batch
}

#[test]
fn random_operations_and_crashes_match_a_model() {
    let (mut subject, mut random) = (Real::new(Options::default()), Random::new(crate::seed()));
    // These are the states that a crash may leave, ending with the current one.
    let mut states = vec![Rows::new()];
    let (mut snapshot, mut files_max) = (None, 0);
    for step in 0..crate::size(300, 5_000) {
        let (store, mut model) = (subject.store(), states.last().unwrap().clone());
        store.enable_body_files();
        match random.below(12) {
            0 => {
                store.flush().unwrap();
                states.clear();
            }
            1 => _ = store.reclaim(u64::MAX).unwrap(),
            2 => snapshot = Some((store.snapshot(), model.clone())),
            3 => {
                let range = group_range(random.below(2) as u8 + 1);
                model.retain(|key, _| !range.contains(key) || random.below(2) == 0);
                let mut kept = model
                    .range(range.clone())
                    .map(|(k, v)| Ok((k.clone(), v.clone())));
                store
                    .replace_range(range, &mut kept, subject.scratch())
                    .unwrap();
                states.clear();
            }
            4 => {
                snapshot = None;
                subject.crash(0);
                model = rows(subject.store());
                assert!(std::mem::take(&mut states).contains(&model), "step {step}");
            }
            _ => store.commit(random_batch(&mut random, &mut model)).unwrap(),
        }
        assert!(rows(subject.store()) == model, "step {step}");
        assert!(
            snapshot.iter().all(|(view, then)| rows(view) == *then),
            "step {step}"
        );
        states.push(model);
        files_max = files_max.max(files(&subject.path()).len());
    }
    drop(snapshot);
    let mut batch = WriteBatch::new();
    rows(subject.store())
        .into_keys()
        .for_each(|key| batch.delete(key));
    subject.store().commit(batch).unwrap();
    subject.store().flush().unwrap();
    assert!(files_max > 2 && files(&subject.path()).is_empty());
}
