//! Detects that RocksDB has stopped writing in the background.

use std::fs::{self, File};
use std::io::{self, Read};

use rocksdb::{DB, ErrorKind, WaitForCompactOptions};
use squorum_store::StoreError;

use crate::error::{is_quota, store_error};

/// The shortest possible timeout. RocksDB treats zero as no timeout.
const MIN_TIMEOUT_MICROSECONDS: u64 = 1;
const PROBE_NAME: &str = "quota-probe";
const PROBE_BYTES: u64 = 16 << 20;

/// Returns the background error that prevents the database from writing SST files, if any. The
/// database can recover if the error was caused by a full disk.
pub(crate) fn failure(db: &DB) -> Option<StoreError> {
    match background_error(db)? {
        StoreError::Closed => None,
        // If no memtable is waiting to be flushed, the error must have come from a compaction. We
        // can ignore it, because RocksDB retries the compaction and other operations are
        // unaffected.
        StoreError::NoSpace(_) if number(db, "rocksdb.num-immutable-mem-table") == 0 => None,
        error => Some(error),
    }
}

/// Returns `true` if an exceeded disk quota has stopped the database, and the quota has free space again.
pub(crate) fn has_outlasted_quota(db: &DB) -> bool {
    if !matches!(background_error(db), Some(StoreError::NoSpace(message)) if is_quota(&message)) {
        return false;
    }
    let path = db.path().join(PROBE_NAME);
    let written = File::create(&path).and_then(|mut file| {
        io::copy(&mut io::repeat(0).take(PROBE_BYTES), &mut file)?;
        file.sync_data()
    });
    fs::remove_file(&path).is_ok() && written.is_ok()
}

/// We get the error by calling `wait_for_compact`. Attempting a write would reveal it too, but
/// RocksDB would record the failed write as another error.
fn background_error(db: &DB) -> Option<StoreError> {
    // Return early if there has never been a background error. The counter is never reset, so if it
    // is nonzero we still have to check whether the database has recovered since.
    if number(db, "rocksdb.background-errors") == 0 {
        return None;
    }
    let mut options = WaitForCompactOptions::default();
    options.set_timeout(MIN_TIMEOUT_MICROSECONDS);
    let error = db.wait_for_compact(&options).err()?;
    (error.kind() != ErrorKind::TimedOut).then(|| store_error(error))
}

fn number(db: &DB, property: &str) -> u64 {
    db.property_int_value(property).ok().flatten().unwrap_or(0)
}
