//! Disk space accounting and reclamation.

use std::io;
use std::ops::Range;
use std::path::Path;

use bytes::Bytes;
use rocksdb::{CompactOptions, DB};
use rustix::fs::{FallocateFlags, fallocate, statvfs};
use squorum_store::{DiskNeeds, StoreError, WriteBatch, body_owner};

use crate::Options;
use crate::database::Database;
use crate::error::{file_error, store_error};
use crate::reclaim::{Table, choose};

/// The free space that a commit must leave for the log and for the next flush.
const MARGIN_BYTES: u64 = 16 << 20;
/// The free space that a commit must leave if its flush is going to free message bodies. Commits
/// that are smaller than this are attempted regardless of the free space.
const FLUSH_MARGIN_BYTES: u64 = 1 << 20;

/// Returns the amount of free disk space that a database with these options needs in the worst
/// case.
pub(crate) fn max_needs(options: &Options) -> DiskNeeds {
    DiskNeeds {
        flush_bytes: options.memtable_bytes as u64,
        compaction_bytes: options.compaction_bytes(),
        overflow_bytes: 0,
    }
}

/// Estimates how much free disk space the database needs right now, by adjusting the worst-case
/// estimate for its current state.
pub(crate) fn needs(db: &Database, max_needs: DiskNeeds) -> DiskNeeds {
    let number = |name: &str| db.property_int_value(name).ok().flatten().unwrap_or(0);
    let live_bytes = number("rocksdb.live-sst-files-size");
    // A running compaction has already allocated part of the space that it needs, so do not count
    // that part twice.
    let allocated_bytes = match number("rocksdb.num-running-compactions") {
        0 => 0,
        _ => table_bytes(db.path()).saturating_sub(live_bytes),
    };
    let rewrite_bytes = max_needs
        .compaction_bytes
        .min(live_bytes + db.bodies.stored_bytes() + max_needs.flush_bytes);
    // The next flush may be larger than the configuration suggests. A large batch can push a
    // memtable past its size limit, and the retry of a failed flush writes all memtables at once.
    let memtable_bytes = number("rocksdb.cur-size-all-mem-tables");
    DiskNeeds {
        flush_bytes: max_needs.flush_bytes.max(memtable_bytes),
        compaction_bytes: rewrite_bytes.saturating_sub(allocated_bytes),
        overflow_bytes: 0,
    }
}

/// Fails if committing `batch` would take the last of the disk's space.
///
/// Such a commit could succeed, but then nothing could be freed, because that takes a log entry and
/// a flush. A commit that fails halfway would also starve the log until its files are removed.
pub(crate) fn check_space(db: &DB, batch: &WriteBatch) -> Result<(), StoreError> {
    let (mut bytes, mut added_messages) = (0, 0_i64);
    for write in batch.writes() {
        let value = write.change.value();
        bytes += value.map_or(0, Bytes::len) as u64;
        if body_owner(&write.key).is_some() {
            added_messages += if value.is_some() { 1 } else { -1 };
        }
    }
    let margin_bytes = if added_messages < 0 {
        FLUSH_MARGIN_BYTES
    } else {
        MARGIN_BYTES
    };
    let needed_bytes = bytes + margin_bytes;
    let available_bytes = statvfs(db.path()).map(|it| it.f_bavail.saturating_mul(it.f_frsize));
    if bytes < FLUSH_MARGIN_BYTES || available_bytes.is_ok_and(|it| it >= needed_bytes) {
        return Ok(());
    }
    // Only an allocation shows whether this process may use the blocks that are reserved for root.
    let probe = tempfile::tempfile_in(db.path());
    match probe.and_then(|file| Ok(fallocate(file, FallocateFlags::empty(), 0, needed_bytes)?)) {
        Err(error) if error.kind() == io::ErrorKind::StorageFull => {
            Err(file_error("find space in", db.path(), &error))
        }
        _ => Ok(()),
    }
}

/// Returns the total size of all SST files, including those that are being written or deleted.
fn table_bytes(path: &Path) -> u64 {
    let files = std::fs::read_dir(path).into_iter().flatten().flatten();
    let tables =
        files.filter(|file| Path::new(&file.file_name()).extension() == Some("sst".as_ref()));
    let sizes = tables.filter_map(|table| Some(table.metadata().ok()?.len()));
    sizes.sum()
}

pub(crate) fn range_bytes(db: &DB, ranges: &[Range<Bytes>]) -> Vec<u64> {
    let ranges = ranges.iter();
    let ranges: Vec<_> = ranges
        .map(|range| rocksdb::Range::new(&range.start, &range.end))
        .collect();
    db.get_approximate_sizes(&ranges)
}

/// Compacts the key range that frees the most space relative to its cost. Returns `false` if no
/// range is worth compacting.
pub(crate) fn reclaim(db: &DB, bytes_max: u64) -> Result<bool, StoreError> {
    let tables = db.live_files().map_err(store_error)?;
    let tables: Vec<Table> = tables.into_iter().map(Table::from).collect();
    let Some((start, end)) = choose(&tables, bytes_max) else {
        return Ok(false);
    };
    compact(db, &start, &end);
    Ok(true)
}

pub(crate) fn compact(db: &DB, start: &[u8], end: &[u8]) {
    let mut options = CompactOptions::default();
    // Let automatic compactions run concurrently.
    options.set_exclusive_manual_compaction(false);
    db.compact_range_opt(Some(start), Some(end), &options);
}

/// Enables or disables automatic compactions. On a nearly full disk, a compaction could use up the
/// space that is needed for a flush.
pub(crate) fn allow_compactions(db: &DB, allowed: bool) -> Result<(), StoreError> {
    let disabled = if allowed { "false" } else { "true" };
    db.set_options(&[("disable_auto_compactions", disabled)])
        .map_err(store_error)
}
