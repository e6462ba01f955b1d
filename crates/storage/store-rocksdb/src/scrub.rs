//! Verifies the store's files.
//!
//! The scrubber reads through a second, read-only instance of the database. That instance shares
//! neither the block cache nor the open files, so it also notices a damaged manifest and a table file
//! that was deleted while it was open.
//!
//! Each of RocksDB's files is evicted from the page cache before the first instance that reads it is
//! opened. Direct I/O would read the same blocks again in every step, because each step seeks anew.

use std::collections::BTreeSet;
use std::fs::{self, File};
use std::ops::Range;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::{Duration, Instant};

use bytes::Bytes;
use rocksdb::DB;
use rocksdb::properties::NUM_RUNNING_COMPACTIONS;
use squorum_store::{Row, Scrubbed, Scrubber, StoreError};
use squorum_uncached::evict;

use crate::Options;
use crate::bodies::Reference;
use crate::database::Database;
use crate::error::{open_error, store_error};
use crate::options::scan_options;

/// The instance keeps the disk space of the files that it has open, so it is replaced regularly.
const INSTANCE_LIFETIME: Duration = Duration::from_secs(60);
const OPTIONS: Options = Options {
    memtable_bytes: 0,
    block_cache_bytes: 2 << 20,
    open_files_max: 24,
    background_jobs: 0,
};

/// The path of a file, and its length if it is a table. A table that is still being written must be
/// evicted again when it is complete.
type FileVersion = (PathBuf, Option<u64>);

pub(crate) struct RocksScrubber {
    /// This field must come first, so that the instance is closed before the database.
    instance: Option<(Instant, DB)>,
    evicted: BTreeSet<FileVersion>,
    database: Arc<Database>,
}

impl RocksScrubber {
    pub(crate) fn new(database: Arc<Database>) -> RocksScrubber {
        RocksScrubber {
            instance: None,
            evicted: BTreeSet::new(),
            database,
        }
    }

    fn try_step(
        &mut self,
        range: &Range<&[u8]>,
        bytes_max: u64,
        visit: &mut dyn FnMut(Row<'_>),
    ) -> Result<Scrubbed, StoreError> {
        let recent = self.instance.take();
        let instance = match recent.filter(|(at, _)| at.elapsed() < INSTANCE_LIFETIME) {
            Some(instance) => instance,
            None => {
                self.evicted = evict_files(self.database.path(), &self.evicted);
                (Instant::now(), open_read_only(&self.database)?)
            }
        };
        let scrubbed = scan(&self.database, &instance.1, range, bytes_max, visit)?;
        self.instance = Some(instance);
        Ok(scrubbed)
    }
}

impl Scrubber for RocksScrubber {
    fn step(
        &mut self,
        range: Range<&[u8]>,
        bytes_max: u64,
        visit: &mut dyn FnMut(Row<'_>),
    ) -> Result<Scrubbed, StoreError> {
        if let Ok(scrubbed) = self.try_step(&range, bytes_max, visit) {
            return Ok(scrubbed);
        }
        // A compaction may have deleted a file of the instance. That cannot happen a second time.
        self.database
            .disable_file_deletions()
            .map_err(store_error)?;
        let repeated = self.try_step(&range, bytes_max, visit);
        self.database.enable_file_deletions().map_err(store_error)?;
        match repeated {
            Err(error) if error.is_damage() => Ok(Scrubbed {
                damage: Some(error.to_string()),
                ..Scrubbed::default()
            }),
            repeated => repeated,
        }
    }
}

fn open_read_only(database: &Database) -> Result<DB, StoreError> {
    let names = |db: &DB| {
        let files = db.live_files().map_err(store_error)?;
        Ok::<_, StoreError>(BTreeSet::from_iter(files.into_iter().map(|it| it.name)))
    };
    let (path, before) = (database.path(), names(database)?);
    let instance = DB::open_for_read_only(&OPTIONS.database(&OPTIONS.block_cache()), path, false);
    let instance = instance.map_err(|error| match open_error(path, error) {
        // The database itself was opened with the same format.
        StoreError::Incompatible { reason, .. } => StoreError::Corruption(reason),
        error => error,
    })?;
    // A compaction removes its input files from the manifest before the database stops listing them,
    // and syncs the manifest in between. The comparison is then left to the next instance.
    let compactions = database.property_int_value(NUM_RUNNING_COMPACTIONS);
    if compactions.map_err(store_error)? > Some(0) {
        return Ok(instance);
    }
    // A truncated manifest is valid, but describes an earlier state.
    let (listed, after) = (names(&instance)?, names(database)?);
    match before.intersection(&after).find(|it| !listed.contains(*it)) {
        Some(name) => Err(StoreError::Corruption(format!(
            "the manifest does not list {}{name}",
            path.display()
        ))),
        None => Ok(instance),
    }
}

fn scan(
    database: &Database,
    instance: &DB,
    range: &Range<&[u8]>,
    bytes_max: u64,
    visit: &mut dyn FnMut(Row<'_>),
) -> Result<Scrubbed, StoreError> {
    let mut options = scan_options(range.end);
    options.fill_cache(false);
    let mut rows = instance.raw_iterator_opt(options);
    rows.seek(range.start);
    let (mut keys, mut references) = (Vec::new(), Vec::new());
    let (mut scrubbed, mut suspects) = (Scrubbed::default(), Vec::new());
    while let Some((key, value)) = rows.item() {
        if scrubbed.bytes >= bytes_max {
            scrubbed.next = Some(Bytes::copy_from_slice(key));
            break;
        }
        scrubbed.bytes += (key.len() + value.len()) as u64;
        match Reference::decode(key, value)? {
            None => visit((key, value)),
            Some(reference) => {
                scrubbed.bytes += reference.length();
                if reference.has_outline() {
                    keys.push(key.to_vec());
                    references.push(reference);
                } else {
                    suspects.push(key.to_vec());
                }
            }
        }
        rows.next();
    }
    let status = rows.status();
    status.map_err(|error| open_error(database.path(), error))?;
    // A body that cannot be read may have been deleted since, and its file with it.
    let bodies = keys
        .into_iter()
        .zip(database.bodies.read_uncached(&references));
    suspects.extend(bodies.filter_map(|(key, body)| body.is_err().then_some(key)));
    suspects.sort();
    if !suspects.is_empty() {
        let found = database.bodies.scrub(database, &suspects, visit)?;
        (scrubbed.damage, scrubbed.rewritten_bodies) = (found.damage, found.rewritten_bodies);
    }
    Ok(scrubbed)
}

/// Drops RocksDB's files from the page cache, except for those in `evicted`. Returns all files.
fn evict_files(path: &Path, evicted: &BTreeSet<FileVersion>) -> BTreeSet<FileVersion> {
    let entries = fs::read_dir(path).into_iter().flatten().flatten();
    // Closing any descriptor of the lock file would release the process's lock on it.
    let entries = entries.filter(|entry| entry.file_name() != "LOCK");
    let files = BTreeSet::from_iter(entries.filter_map(|entry| {
        let (path, length) = (entry.path(), entry.metadata().ok()?.len());
        let is_table = path.extension().is_some_and(|it| it == "sst");
        Some((path, is_table.then_some(length)))
    }));
    for (path, _) in files.difference(evicted) {
        if let Ok(file) = File::open(path) {
            evict(&file);
        }
    }
    files
}
