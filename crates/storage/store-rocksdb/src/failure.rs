use rocksdb::{DB, ErrorKind, WaitForCompactOptions};
use squorum_store::StoreError;

use crate::error::store_error;

/// The shortest possible timeout. RocksDB treats zero as no timeout.
const MIN_TIMEOUT_MICROSECONDS: u64 = 1;

/// Returns the background error that prevents the database from writing SST files, if any. The
/// database can recover if the error was caused by a full disk.
///
/// The error is obtained from `wait_for_compact`, because probing with a write would be recorded as
/// another error.
pub(crate) fn failure(db: &DB) -> Option<StoreError> {
    let number = |name: &str| db.property_int_value(name).ok().flatten().unwrap_or(0);
    // This is the fast path for a healthy database. The counter is cumulative, so a nonzero value
    // may refer to an error that has since been resolved.
    if number("rocksdb.background-errors") == 0 {
        return None;
    }
    let mut options = WaitForCompactOptions::default();
    options.set_timeout(MIN_TIMEOUT_MICROSECONDS);
    let error = db.wait_for_compact(&options).err()?;
    if error.kind() == ErrorKind::TimedOut {
        return None;
    }
    match store_error(error) {
        StoreError::Closed => None,
        // No flush is pending, so the error came from a compaction. RocksDB retries it, and other
        // operations are unaffected.
        StoreError::NoSpace(_) if number("rocksdb.num-immutable-mem-table") == 0 => None,
        error => Some(error),
    }
}
