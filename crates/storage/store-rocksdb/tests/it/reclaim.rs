//! Tests for freeing the disk space of a deleted range.

use bytes::Bytes;
use squorum_store::{Store, WriteBatch};
use squorum_store_rocksdb::{Options, RocksStore};

const MIB: u64 = 1 << 20;

/// Deletes a range of the given size, and returns the size of the files that remain.
fn mib_left_after_deleting(mib: u8) -> u64 {
    let directory = tempfile::tempdir().unwrap();
    let options = Options {
        memtable_bytes: 4 << 20,
        ..Options::default()
    };
    let store = RocksStore::open(&directory.path().join("db"), &options).unwrap();
    // An automatic compaction would free the range too.
    store.allow_compactions(false).unwrap();
    let mut batch = WriteBatch::new();
    for number in 0..mib {
        batch.put(Bytes::from(vec![1, number]), vec![number; MIB as usize]);
    }
    store.commit(batch).unwrap();
    store.flush().unwrap();

    let (range, scratch) = (
        Bytes::from(vec![1])..Bytes::from(vec![2]),
        directory.path().join("scratch"),
    );
    store
        .replace_range(range.clone(), &mut std::iter::empty(), &scratch)
        .unwrap();
    store.reclaim_range(range);
    store.stored_bytes() / MIB
}

#[test]
fn only_a_large_range_is_compacted_at_once() {
    assert_eq!(mib_left_after_deleting(8), 0);
    assert_eq!(mib_left_after_deleting(2), 2);
}
