//! Integration tests for the `squorum` binary, and for the consensus layer running on the real
//! state store.

#![allow(clippy::unwrap_used, missing_docs)]

mod allocator;

use squorum_store::Store;
use squorum_store_rocksdb::{Options, RocksStore};

/// Runs openraft's storage test suite against the real write-ahead log and RocksDB.
#[test]
fn storage_suite_on_rocksdb() {
    let directory = tempfile::tempdir().unwrap();
    let path = directory.path().to_owned();
    let next = std::sync::atomic::AtomicU32::new(0);
    let make_store = move || {
        let number = next.fetch_add(1, std::sync::atomic::Ordering::Relaxed);
        let options = Options {
            memtable_bytes: 1 << 20,
            ..Options::default()
        };
        RocksStore::open(&path.join(number.to_string()), &options)
            .unwrap()
            .handle()
    };
    let runtime = tokio::runtime::Builder::new_multi_thread()
        .enable_all()
        .build()
        .unwrap();
    runtime
        .block_on(squorum_consensus::testing::storage_suite(make_store))
        .unwrap();
}
