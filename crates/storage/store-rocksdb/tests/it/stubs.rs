//! Tests for stubs and for the scrubber.

use std::fs;
use std::path::Path;

use squorum_store::stub::{Stub, is_stub};
use squorum_store::{Store, View};
use squorum_store_rocksdb::{Options, RocksStore};

use crate::bodies::{self, BODY_BYTES, delete, files, group_range, key, rows, send};

const HEAD_BYTES: usize = 4;

fn describe(row: &[u8], _: usize, label: &mut Vec<u8>) -> Option<usize> {
    label.push(row[0]);
    (!is_stub(&row[HEAD_BYTES..])).then_some(HEAD_BYTES)
}

fn open(path: &Path) -> RocksStore {
    let store = bodies::open(path);
    store.enable_stubs(describe);
    store
}

fn flip(path: &Path, offset: u64) {
    let mut content = fs::read(path).unwrap();
    content[offset as usize] ^= 1;
    fs::write(path, content).unwrap();
}

fn label(row: &[u8]) -> Option<u8> {
    Some(Stub::decode(row.get(HEAD_BYTES..)?)?.label[0])
}

/// Returns the labels of the stubs that a pass finds, and any other damage.
fn scrub(store: &RocksStore) -> (Vec<u8>, Option<String>) {
    store.flush().unwrap();
    let (mut scrubber, range) = (store.scrubber(), group_range(1));
    let (mut labels, mut damage, mut next) = (Vec::new(), None, Some(range.start));
    while let Some(start) = next {
        let mut visit = |(_, row): (&[u8], &[u8])| labels.extend(label(row));
        let step = scrubber.step(&start[..]..&range.end[..], 100_000, &mut visit);
        let step = step.unwrap();
        (damage, next) = (damage.or(step.damage), step.next);
    }
    (labels, damage)
}

#[test]
fn a_damaged_body_is_read_as_a_stub_of_the_same_length() {
    let directory = tempfile::tempdir().unwrap();
    let store = open(directory.path());
    send(&store, 0..10);
    flip(&files(directory.path())[0], 3 * BODY_BYTES + 1_000);
    let row = store.get(&key(1, 0, 3)).unwrap().unwrap();
    assert_eq!(
        (row.len() as u64, &row[..HEAD_BYTES]),
        (BODY_BYTES, &[3; 4][..])
    );
    let body = Stub::decode(&row[HEAD_BYTES..]).unwrap().body;
    assert!(body.find_in(&[3; BODY_BYTES as usize]).is_some());
    assert_eq!(scrub(&store), (vec![3], None));
    assert_eq!(store.damage().first(), None);

    // Relocation neither fails nor makes the damage look like an intact body.
    delete(&store, 4..10);
    store.reclaim(u64::MAX).unwrap();
    assert_eq!(scrub(&store), (vec![3], None));
    assert_eq!(rows(&store).len(), 4);
}

#[test]
fn the_number_of_a_missing_file_is_not_reused() {
    let directory = tempfile::tempdir().unwrap();
    send(&open(directory.path()), 0..10);
    let missing = files(directory.path()).remove(0);
    fs::remove_file(&missing).unwrap();
    let store = open(directory.path());
    assert!(store.lacks_bodies());
    send(&store, 10..20);
    assert_ne!(files(directory.path()), [missing]);
    delete(&store, 0..10);
    store.flush().unwrap();
    assert_eq!(scrub(&store), (vec![], None));
    assert_eq!(rows(&store).len(), 10);
}

#[test]
fn the_bodies_of_a_deleted_open_file_are_written_to_files_again() {
    let directory = tempfile::tempdir().unwrap();
    let store = open(directory.path());
    send(&store, 0..10);
    let sent = rows(&store);
    fs::remove_file(&files(directory.path())[0]).unwrap();
    assert_eq!(scrub(&store), (vec![], None));
    drop(store);
    assert!(rows(&open(directory.path())) == sent);
    let sizes = files(directory.path())
        .into_iter()
        .map(|it| it.metadata().unwrap().len());
    assert_eq!(sizes.sum::<u64>() / BODY_BYTES, 10);
}

#[test]
fn a_scrub_adds_outlines_to_old_references() {
    let directory = tempfile::tempdir().unwrap();
    let store = bodies::open(directory.path());
    send(&store, 0..10);
    let file = files(directory.path()).remove(0);
    flip(&file, 0);
    store.enable_stubs(describe);
    assert!(scrub(&store).1.is_some());
    flip(&file, 0);
    flip(&file, BODY_BYTES);
    assert_eq!(scrub(&store), (vec![1], None));
}

#[test]
fn the_bodies_of_a_snapshot_are_written_to_files() {
    let directories = [(); 2].map(|()| tempfile::tempdir().unwrap());
    let [path, scratch] = directories.each_ref().map(|it| it.path());
    let store = open(path);
    let sent = (0..10).map(|seq| Ok((key(1, 0, seq), vec![seq; BODY_BYTES as usize].into())));
    let replaced = store.replace_range(group_range(1), &mut sent.into_iter(), scratch);
    replaced.unwrap();
    drop(store);
    flip(&files(path)[0], 2 * BODY_BYTES);
    let store = open(path);
    assert_eq!(scrub(&store), (vec![2], None));
    delete(&store, 0..10);
    store.flush().unwrap();
    assert!(files(path).is_empty());
}

#[test]
fn a_scrub_finds_damage_anywhere_in_a_table() {
    let directory = tempfile::tempdir().unwrap();
    let store = open(directory.path());
    send(&store, 0..100);
    assert_eq!(scrub(&store), (vec![], None));
    let paths = fs::read_dir(directory.path()).unwrap();
    let mut paths = paths.map(|entry| entry.unwrap().path());
    let table = paths.find(|it| it.extension().is_some_and(|it| it == "sst"));
    let table = table.unwrap();
    let offsets = (0..table.metadata().unwrap().len()).step_by(97);
    let mut found = Vec::new();
    for offset in offsets.clone() {
        flip(&table, offset);
        found.extend(scrub(&store).1.map(|_| offset));
        flip(&table, offset);
    }
    assert_eq!(found, Vec::from_iter(offsets));
    drop(store);

    // Otherwise a node would restart for a rebuild again and again.
    found.retain(|offset| {
        flip(&table, *offset);
        let checked =
            RocksStore::open(directory.path(), &Options::default()).and_then(|it| it.check());
        flip(&table, *offset);
        checked.is_ok()
    });
    assert_eq!(found, [0; 0]);
}
