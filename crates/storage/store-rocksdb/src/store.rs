use std::fmt;
use std::ops::Range;
use std::path::{Path, PathBuf};
use std::sync::Arc;

use bytes::Bytes;
use rocksdb::{Cache, DB, DEFAULT_COLUMN_FAMILY_NAME, FlushOptions};
use squorum_store::stub::Describe;
use squorum_store::{
    Buffered, Cursor, DiskNeeds, Replacement, Scrubber, SpillOn, StateStore, Store, StoreError,
    View, WriteBatch, body_owner, wait_for_space,
};

use crate::bodies::{self, Bodies, IncomingRows, NewFiles, Urgency};
use crate::database::Database;
use crate::disk;
use crate::error::{file_error, open_error, store_error};
use crate::failure::{failure, has_outlasted_quota};
use crate::options::check_options;
use crate::scrub::RocksScrubber;
use crate::{Damage, Options, RocksCursor, RocksSnapshot, replace};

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
    lacks_bodies: bool,
}

/// The body files of a prepared replacement. They are deleted if the replacement is dropped.
struct PreparedFiles {
    db: Arc<Database>,
    new: NewFiles,
}

impl Drop for PreparedFiles {
    fn drop(&mut self) {
        self.db
            .bodies
            .remove_new_files(std::mem::take(&mut self.new));
    }
}

impl RocksStore {
    /// Returns a handle to this store with a write buffer of `spill_bytes` bytes in front of it.
    pub fn buffered(&self, spill_bytes: usize) -> StateStore {
        Buffered::new(self.clone(), spill_bytes, SpillOn::OwnThread).handle()
    }

    /// Opens the store in the directory `path`, creating a new store if the directory is missing or
    /// empty. An incomplete or corrupt store results in an error and is never repaired
    /// automatically.
    pub fn open(path: &Path, options: &Options) -> Result<Self, StoreError> {
        std::fs::create_dir_all(path).map_err(|error| file_error("create", path, &error))?;
        let cache = options.block_cache();
        let mut database = options.database(&cache);
        database.create_if_missing(is_new(path)?);
        let db = Database::open(|| {
            let families = [(DEFAULT_COLUMN_FAMILY_NAME, database.clone())];
            let db = DB::open_cf_with_opts(&database, path, families);
            let db = db.map_err(|error| open_error(path, error))?;
            let bodies = Bodies::open(&db, path, options.open_body_files().into())?;
            Ok((db, bodies))
        })?;
        let shared = Shared {
            path: path.into(),
            cache,
            options: database,
            disk_needs: disk::max_needs(options),
            lacks_bodies: db.bodies.check_files(&db)?,
        };
        Ok(Self {
            db: Arc::new(db),
            shared: Arc::new(shared),
        })
    }

    pub fn damage(&self) -> Damage {
        self.db.damage.clone()
    }

    /// Returns `true` if a body file was missing or truncated when the store was opened.
    pub fn lacks_bodies(&self) -> bool {
        self.shared.lacks_bodies
    }

    /// Returns `true` if the store has to be reopened before it can write again. RocksDB resumes by
    /// itself after a full disk, but not after an exceeded quota.
    pub fn needs_reopening(&self) -> bool {
        has_outlasted_quota(&self.db)
    }

    /// Reads every row, in order to detect corruption in data that has not been accessed yet.
    pub fn check(&self) -> Result<(), StoreError> {
        // The range only sets the start, because the options that carry its end are replaced.
        let open = |_| self.db.raw_iterator_opt(check_options());
        let mut cursor = RocksCursor::new(&self.db, &[]..&[u8::MAX], open);
        while cursor.advance()? {}
        Ok(())
    }

    /// Frees the space of deleted bodies. Returns `true` if any bodies had to be relocated.
    fn reclaim_bodies(&self, urgency: Urgency, bytes_max: u64) -> Result<bool, StoreError> {
        self.db.bodies.delete_unused();
        let relocated = self.db.bodies.relocate(&self.db, urgency, bytes_max);
        // On a full disk we cannot wait for a checkpoint, which may itself need the space.
        let is_due = urgency == Urgency::LowOnSpace || relocated != Ok(false);
        if is_due && self.db.bodies.awaits_flush() {
            self.flush()?;
        }
        relocated.map_err(|error| self.db.damage.note(error))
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
        has_tables |= name == bodies::DIRECTORY;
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
        let get = || self.db.resolve(key, self.db.get_pinned(key));
        match body_owner(key) {
            Some(_) => self.db.bodies.pin(get).1,
            None => get(),
        }
    }

    fn scan(&self, range: Range<&[u8]>) -> Result<RocksCursor<'_>, StoreError> {
        Ok(RocksCursor::for_database(&self.db, range))
    }

    fn scan_keys(&self, range: Range<&[u8]>) -> Result<RocksCursor<'_>, StoreError> {
        Ok(self.scan(range)?.keys_only())
    }
}

impl Store for RocksStore {
    type Snapshot = RocksSnapshot;

    fn commit(&self, batch: WriteBatch) -> Result<(), StoreError> {
        disk::check_space(&self.db, &batch)?;
        let committed = self.db.bodies.commit(&self.db, &batch);
        committed.map_err(|error| self.db.damage.note(error))
    }

    fn flush(&self) -> Result<(), StoreError> {
        let mut options = FlushOptions::default();
        options.set_wait(true);
        self.db.bodies.flush(|| {
            let flushed = self.db.flush_opt(&options);
            flushed.map_err(|error| self.db.damage.record(error))
        })
    }

    fn snapshot(&self) -> RocksSnapshot {
        RocksSnapshot::new(&self.db)
    }

    fn prepare_range(
        &self,
        range: Range<Bytes>,
        rows: &mut dyn Iterator<Item = Result<(Bytes, Bytes), StoreError>>,
        scratch: &Path,
    ) -> Result<Replacement, StoreError> {
        let mut files = PreparedFiles {
            db: Arc::clone(&self.db),
            new: NewFiles::default(),
        };
        let mut rows = IncomingRows::new(&self.db.bodies, rows, &mut files.new);
        let tables = replace::build(&self.shared.options, range.clone(), &mut rows, scratch)?;
        drop(rows);
        self.db.bodies.sync_new_files(&files.new)?;
        let (store, scratch) = (self.clone(), scratch.to_owned());
        Ok(Replacement::new(move || {
            // Even an ingestion that fails may take effect, so the files must stay from here on.
            let new = std::mem::take(&mut files.new);
            drop(files);
            let build = |(range, rows): (Range<Bytes>, Vec<(Bytes, Bytes)>)| {
                let mut rows = rows.into_iter().map(Ok);
                replace::build(&store.shared.options, range, &mut rows, &scratch)
            };
            wait_for_space(|| {
                store.flush()?;
                store.db.bodies.replace(&range, &new, |ledger_rows| {
                    tables.ingest(&store.db, ledger_rows.map(build).transpose()?.as_ref())
                })
            })
        }))
    }

    fn enable_body_files(&self) {
        self.db.bodies.enable();
    }

    fn enable_stubs(&self, describe: Describe) {
        self.db.bodies.enable_stubs(describe);
    }

    fn scrubber(&self) -> Box<dyn Scrubber> {
        Box::new(RocksScrubber::new(Arc::clone(&self.db)))
    }

    fn failure(&self) -> Option<StoreError> {
        failure(&self.db)
    }

    fn disk_needs(&self) -> DiskNeeds {
        disk::needs(&self.db, self.shared.disk_needs)
    }

    fn disk_needs_growth_bytes(&self) -> u64 {
        let bytes_max = self.shared.disk_needs.compaction_bytes;
        bytes_max.saturating_sub(self.disk_needs().compaction_bytes)
    }

    fn stored_bytes(&self) -> u64 {
        let properties = [
            "rocksdb.live-sst-files-size",
            "rocksdb.cur-size-all-mem-tables",
        ];
        let sizes = properties.iter();
        let sizes = sizes.map(|name| self.property(name).unwrap_or(0));
        sizes.sum::<u64>() + self.db.bodies.stored_bytes()
    }

    fn disk_bytes(&self, ranges: &[Range<Bytes>]) -> Vec<u64> {
        let sizes = disk::range_bytes(&self.db, ranges).into_iter().zip(ranges);
        sizes
            .map(|(bytes, range)| bytes + self.db.bodies.bytes_in(range))
            .collect()
    }

    fn reclaim(&self, bytes_max: u64) -> Result<bool, StoreError> {
        let relocated = self.reclaim_bodies(Urgency::LowOnSpace, bytes_max);
        let compacted = disk::reclaim(&self.db, bytes_max)?;
        Ok(relocated? || compacted)
    }

    fn collect_garbage(&self) -> Result<bool, StoreError> {
        self.reclaim_bodies(Urgency::Routine, u64::MAX)
    }

    fn reclaim_range(&self, range: Range<Bytes>) {
        self.db.bodies.delete_unused();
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
