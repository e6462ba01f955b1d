use std::fmt;
use std::ops::Range;
use std::path::{Path, PathBuf};
use std::sync::Arc;

use bytes::Bytes;
use rocksdb::checkpoint::Checkpoint;
use rocksdb::{Cache, DB, FlushOptions};
use squorum_store::{
    DiskNeeds, Replacement, Store, StoreError, View, Write, WriteBatch, wait_for_space,
};

use crate::database::Database;
use crate::disk;
use crate::error::{file_error, open_error, store_error};
use crate::failure::failure;
use crate::options::{check_options, write_options};
use crate::write_stall::wait_until_writable;
use crate::{Damage, Options, RocksCursor, RocksSnapshot, replace};

/// Maximum overhead per write in RocksDB's batch encoding. Each batch also has a header of
/// `BATCH_HEADER_BYTES`.
const WRITE_OVERHEAD_BYTES: usize = 11;
const BATCH_HEADER_BYTES: usize = 12;

/// The state store of a node, backed by RocksDB.
///
/// Clones share one database, which is closed when the last clone and the last snapshot are
/// dropped. Dropping the last of them blocks, because closing the database flushes the memtables.
#[derive(Clone)]
pub struct RocksStore {
    db: Arc<Database>,
    shared: Arc<Shared>,
}

struct Shared {
    path: PathBuf,
    cache: Cache,
    /// The database options, which are also used to build the SST files for
    /// [`Store::replace_range`].
    options: rocksdb::Options,
    /// The amount of free disk space that the store needs in the worst case.
    disk_needs: DiskNeeds,
}

impl RocksStore {
    /// Opens the store in the directory `path`, creating a new store if the directory is missing or
    /// empty. An incomplete or corrupt store results in an error and is never repaired
    /// automatically.
    pub fn open(path: &Path, options: &Options) -> Result<Self, StoreError> {
        std::fs::create_dir_all(path).map_err(|error| file_error("create", path, &error))?;
        let cache = options.block_cache();
        let mut database = options.database(&cache);
        database.create_if_missing(is_new(path)?);
        let db = Database::open(|| DB::open(&database, path));
        let db = db.map_err(|error| open_error(path, error))?;
        let shared = Shared {
            path: path.into(),
            cache,
            options: database,
            disk_needs: disk::max_needs(options),
        };
        Ok(Self {
            db: Arc::new(db),
            shared: Arc::new(shared),
        })
    }

    /// Creates a RocksDB checkpoint in `directory` that contains everything committed before the
    /// call. The directory must not exist, but its parent must.
    ///
    /// Files are hard-linked where possible, so `directory` should be on the same file system as
    /// the store. The checkpoint keeps using the disk space of files that the store later deletes.
    ///
    /// The checkpoint is complete when this method returns. If the process crashes before then,
    /// delete the directory.
    pub fn checkpoint(&self, directory: &Path) -> Result<(), StoreError> {
        let checkpoint = Checkpoint::new(&self.db).map_err(store_error)?;
        checkpoint.create_checkpoint(directory).map_err(store_error)
    }

    pub fn damage(&self) -> Damage {
        self.db.damage.clone()
    }

    /// Reads every row, in order to detect corruption in data that has not been accessed yet.
    pub fn check(&self) -> Result<(), StoreError> {
        let mut iterator = self.db.raw_iterator_opt(check_options());
        iterator.seek_to_first();
        while iterator.valid() {
            iterator.next();
        }
        let status = iterator.status();
        status.map_err(|error| self.db.damage.record(error))
    }

    /// Returns an integer RocksDB property such as `rocksdb.num-running-compactions`, or zero if
    /// the property does not exist.
    pub fn property(&self, name: &str) -> Result<u64, StoreError> {
        Ok(self
            .db
            .property_int_value(name)
            .map_err(store_error)?
            .unwrap_or(0))
    }
}

#[cfg(test)]
impl RocksStore {
    pub(crate) fn db(&self) -> &DB {
        &self.db
    }
}

/// Returns `true` if a new store may be created in `path`.
///
/// If the directory contains SST files but no `CURRENT` file, this returns a corruption error.
/// Creating a store there would lose data, because RocksDB would treat the SST files as obsolete
/// and delete them.
fn is_new(path: &Path) -> Result<bool, StoreError> {
    let mut has_tables = false;
    let entries = std::fs::read_dir(path).map_err(|error| file_error("list", path, &error))?;
    for entry in entries {
        let name = entry
            .map_err(|error| file_error("list", path, &error))?
            .file_name();
        if name == "CURRENT" {
            return Ok(false);
        }
        has_tables |= Path::new(&name)
            .extension()
            .is_some_and(|extension| extension == "sst");
    }
    if has_tables {
        return Err(StoreError::Corruption(format!(
            "{} has table files, but its CURRENT file is missing",
            path.display()
        )));
    }
    Ok(true)
}

impl fmt::Debug for RocksStore {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        formatter
            .debug_struct("RocksStore")
            .field("path", &self.shared.path)
            .finish()
    }
}

impl View for RocksStore {
    type Cursor<'a> = RocksCursor<'a>;

    fn get(&self, key: &[u8]) -> Result<Option<Bytes>, StoreError> {
        let value = self.db.get_pinned(key);
        let value = value.map_err(|error| self.db.damage.record(error))?;
        Ok(value.map(|value| Bytes::copy_from_slice(&value)))
    }

    fn scan(&self, range: Range<&[u8]>) -> Result<RocksCursor<'_>, StoreError> {
        Ok(RocksCursor::for_database(&self.db, range))
    }
}

impl Store for RocksStore {
    type Snapshot = RocksSnapshot;

    fn commit(&self, batch: WriteBatch) -> Result<(), StoreError> {
        let bytes = BATCH_HEADER_BYTES + batch.bytes() + WRITE_OVERHEAD_BYTES * batch.len();
        let mut encoded = rocksdb::WriteBatch::with_capacity_bytes(bytes);
        for Write { key, change } in batch.writes() {
            match change.value() {
                Some(value) => encoded.put(&key[..], value),
                None => encoded.delete(&key[..]),
            }
        }
        wait_until_writable(&self.db)
            .and_then(|()| self.db.write_opt(encoded, &write_options()))
            .map_err(|error| self.db.damage.record(error))
    }

    fn flush(&self) -> Result<(), StoreError> {
        let mut options = FlushOptions::default();
        options.set_wait(true);
        let flushed = self.db.flush_opt(&options);
        flushed.map_err(|error| self.db.damage.record(error))
    }

    fn snapshot(&self) -> RocksSnapshot {
        RocksSnapshot::new(Arc::clone(&self.db))
    }

    fn prepare_range(
        &self,
        range: Range<Bytes>,
        rows: &mut dyn Iterator<Item = Result<(Bytes, Bytes), StoreError>>,
        scratch: &Path,
    ) -> Result<Replacement, StoreError> {
        let tables = replace::build(&self.shared.options, range, rows, scratch)?;
        let store = self.clone();
        Ok(Replacement::new(move || {
            wait_for_space(|| {
                store.flush()?;
                tables.ingest(&store.db)
            })
        }))
    }

    fn failure(&self) -> Option<StoreError> {
        failure(&self.db)
    }

    fn disk_needs(&self) -> DiskNeeds {
        disk::needs(&self.db, self.shared.disk_needs)
    }

    fn stored_bytes(&self) -> u64 {
        let properties = [
            "rocksdb.live-sst-files-size",
            "rocksdb.cur-size-all-mem-tables",
        ];
        let sizes = properties.iter();
        sizes.map(|name| self.property(name).unwrap_or(0)).sum()
    }

    fn disk_bytes(&self, ranges: &[Range<Bytes>]) -> Vec<u64> {
        disk::range_bytes(&self.db, ranges)
    }

    fn reclaim(&self, bytes_max: u64) -> Result<bool, StoreError> {
        disk::reclaim(&self.db, bytes_max)
    }

    fn reclaim_range(&self, range: Range<Bytes>) {
        // Compacting any range rewrites all of level 0, which slows down clients. If that would free
        // less than a flush writes, leave the rows to the automatic compactions.
        let bytes: u64 = self.disk_bytes(std::slice::from_ref(&range)).iter().sum();
        if bytes >= self.shared.disk_needs.flush_bytes {
            disk::compact(&self.db, &range.start, &range.end);
        }
    }

    fn allow_compactions(&self, allowed: bool) -> Result<(), StoreError> {
        disk::allow_compactions(&self.db, allowed)
    }

    /// Returns the memory used by memtables (including those pinned by snapshots and cursors), the
    /// block cache and table readers.
    fn memory_bytes(&self) -> u64 {
        let properties = [
            "rocksdb.size-all-mem-tables",
            "rocksdb.estimate-table-readers-mem",
        ];
        let sizes = properties
            .iter()
            .map(|name| self.property(name).unwrap_or(0));
        sizes.sum::<u64>() + self.shared.cache.get_usage() as u64
    }
}
