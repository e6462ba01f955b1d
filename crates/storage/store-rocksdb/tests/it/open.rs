use squorum_store::{Store, StoreError, View, WriteBatch};
use squorum_store_rocksdb::RocksStore;

use crate::small;

fn filled(path: &std::path::Path) {
    let store = RocksStore::open(path, &small()).unwrap();
    let mut batch = WriteBatch::new();
    batch.put("key", vec![7; 10_000]);
    store.commit(batch).unwrap();
    store.flush().unwrap();
}

fn names(path: &std::path::Path, part: &str) -> Vec<std::path::PathBuf> {
    let entries = std::fs::read_dir(path)
        .unwrap()
        .map(|entry| entry.unwrap().path());
    entries
        .filter(|path| path.file_name().unwrap().to_str().unwrap().contains(part))
        .collect()
}

#[test]
fn a_directory_cannot_be_opened_twice() {
    let directory = tempfile::tempdir().unwrap();
    let first = RocksStore::open(directory.path(), &small()).unwrap();
    let error = RocksStore::open(directory.path(), &small()).unwrap_err();
    assert!(
        matches!(&error, StoreError::InUse { path, .. } if path == directory.path()),
        "{error}"
    );
    drop(first);
    RocksStore::open(directory.path(), &small()).unwrap();
}

#[test]
fn a_missing_file_fails_the_open_and_nothing_is_deleted() {
    for damaged in ["CURRENT", "MANIFEST", ".sst"] {
        let directory = tempfile::tempdir().unwrap();
        filled(directory.path());
        let tables = names(directory.path(), ".sst");
        assert!(!tables.is_empty());
        std::fs::remove_file(&names(directory.path(), damaged)[0]).unwrap();
        if damaged == "CURRENT" {
            // Remove RocksDB's WAL file too. Otherwise RocksDB itself would refuse to create a new
            // database here, and the test would pass even without our own check.
            std::fs::remove_file(&names(directory.path(), ".log")[0]).unwrap();
        }
        let error = RocksStore::open(directory.path(), &small()).unwrap_err();
        println!("{damaged} missing: {error}");
        assert!(matches!(error, StoreError::Corruption(_)), "{error:?}");
        if damaged != ".sst" {
            assert_eq!(
                names(directory.path(), ".sst"),
                tables,
                "table files were deleted"
            );
        }
    }
}

/// Simulates a crash after the files of a range replacement were linked into the database but
/// before the manifest was updated.
#[test]
fn sst_files_missing_from_the_manifest_are_deleted() {
    let directory = tempfile::tempdir().unwrap();
    filled(directory.path());
    let tables = names(directory.path(), ".sst");
    std::fs::hard_link(&tables[0], directory.path().join("000900.sst")).unwrap();
    let store = RocksStore::open(directory.path(), &small()).unwrap();
    assert_eq!(names(directory.path(), ".sst"), tables);
    assert_eq!(store.get(b"key").unwrap().unwrap().len(), 10_000);
}

#[test]
fn a_flipped_bit_is_found_when_the_row_is_read() {
    let directory = tempfile::tempdir().unwrap();
    filled(directory.path());
    let table = &names(directory.path(), ".sst")[0];
    let mut bytes = std::fs::read(table).unwrap();
    bytes[5_000] ^= 1;
    std::fs::write(table, bytes).unwrap();
    let store = RocksStore::open(directory.path(), &small()).unwrap();
    assert_eq!(store.damage().first(), None);
    let error = store.get(b"key").unwrap_err();
    assert_eq!(store.damage().first(), Some(&*error.to_string()));
    assert!(matches!(error, StoreError::Corruption(_)), "{error:?}");
    let mut cursor = store.scan(b"a"..b"z").unwrap();
    let error = squorum_store::Cursor::next(&mut cursor).unwrap_err();
    assert!(
        matches!(error, StoreError::Corruption(_)),
        "the cursor should report the corruption: {error:?}"
    );
    let error = store.check().unwrap_err();
    assert!(matches!(error, StoreError::Corruption(_)), "{error:?}");
}

/// Checks that a prebuilt RocksDB library has the version that we expect. A mismatch is possible
/// because the Rust bindings are always generated from the bundled headers.
#[test]
fn the_linked_library_has_the_version_of_the_bindings() {
    let directory = tempfile::tempdir().unwrap();
    filled(directory.path());
    let options = std::fs::read_to_string(&names(directory.path(), "OPTIONS-")[0]).unwrap();
    let mut lines = options.lines();
    let linked = lines.find_map(|line| line.trim().strip_prefix("rocksdb_version="));

    let lock = include_str!("../../../../../Cargo.lock");
    let (_, package) = lock.split_once("name = \"librocksdb-sys\"\n").unwrap();
    let locked = package.split(['+', '"']).nth(2).unwrap();
    assert_eq!(linked, Some(locked));
}
