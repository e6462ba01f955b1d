use squorum_store::{Store, WriteBatch};
use squorum_store_rocksdb::{Options, RocksStore};

#[test]
fn a_failed_flush_is_reported_without_a_commit() {
    let directory = tempfile::tempdir().unwrap();
    let path = directory.path().join("db");
    let store = RocksStore::open(&path, &Options::default()).unwrap();
    let commit = || {
        let mut batch = WriteBatch::new();
        batch.put("key", "value");
        store.commit(batch).unwrap();
    };
    commit();
    store.flush().unwrap();
    assert_eq!(store.failure(), None);
    commit();
    std::fs::remove_dir_all(&path).unwrap();
    assert!(store.flush().is_err());
    assert!(store.failure().is_some());
}
