use std::path::{Path, PathBuf};
use std::time::Duration;

use squorum_store::conformance::{self, Subject};
use squorum_store_rocksdb::{Options, RocksStore};
use tempfile::TempDir;

pub(crate) struct Real {
    directory: TempDir,
    options: Options,
    crashes: usize,
    /// The open store. This is only `None` while `crash` replaces it.
    store: Option<RocksStore>,
}

impl Real {
    pub(crate) fn new(options: Options) -> Self {
        let directory = tempfile::tempdir().unwrap();
        let store = RocksStore::open(&directory.path().join("0"), &options).unwrap();
        Self {
            directory,
            options,
            crashes: 0,
            store: Some(store),
        }
    }

    pub(crate) fn path(&self) -> PathBuf {
        self.directory.path().join(self.crashes.to_string())
    }
}

impl Subject for Real {
    type Store = RocksStore;

    fn store(&self) -> &RocksStore {
        self.store.as_ref().unwrap()
    }

    fn scratch(&self) -> &Path {
        self.directory.path()
    }

    /// Simulates a crash by copying the files of the open database and continuing with the copy,
    /// which has not had a clean shutdown. We wait for background work to finish first, so that the
    /// files do not change while they are being copied.
    fn crash(&mut self, _seed: u64) {
        wait_for_background_work(self.store());
        let (old, _) = (self.path(), self.crashes += 1);
        copy_directory(&old, &self.path());
        self.store = None;
        std::fs::remove_dir_all(old).unwrap();
        self.store = Some(RocksStore::open(&self.path(), &self.options).unwrap());
    }
}

fn copy_directory(from: &Path, to: &Path) {
    std::fs::create_dir(to).unwrap();
    for entry in std::fs::read_dir(from).unwrap() {
        let name = entry.unwrap().file_name();
        let (from, to) = (from.join(&name), to.join(&name));
        if from.is_dir() {
            copy_directory(&from, &to);
        } else {
            std::fs::copy(from, to).unwrap();
        }
    }
}

fn wait_for_background_work(store: &RocksStore) {
    let pending = [
        "rocksdb.num-running-flushes",
        "rocksdb.num-running-compactions",
        "rocksdb.mem-table-flush-pending",
        "rocksdb.compaction-pending",
        "rocksdb.num-immutable-mem-table",
    ];
    let mut quiet = 0;
    // A finished job can schedule another one, so require several idle checks in a row.
    while quiet < 3 {
        let busy = pending.iter().any(|name| store.property(name).unwrap() > 0);
        quiet = if busy { 0 } else { quiet + 1 };
        std::thread::sleep(Duration::from_millis(2));
    }
}

#[test]
fn conforms() {
    for seed in crate::seed()..crate::seed() + crate::size(2, 40) as u64 {
        println!("SQUORUM_SEED={seed}");
        conformance::test_all(
            || Real::new(crate::small()),
            seed,
            crate::size(1_000, 4_000),
        );
        conformance::test_all(|| Real::new(Options::default()), seed, 300);
    }
}
