use rocksdb::{DB, ErrorKind, WaitForCompactOptions};
use squorum_store::StoreError;

use crate::error::store_error;

/// The shortest possible timeout. RocksDB treats zero as no timeout.
const MIN_TIMEOUT_MICROSECONDS: u64 = 1;

/// Returns the background error that prevents the database from writing SST files, if any. The
/// database can recover if the error was caused by a full disk.
///
/// We get the error by calling `wait_for_compact`. Attempting a write would reveal it too, but
/// RocksDB would record the failed write as another error.
pub(crate) fn failure(db: &DB) -> Option<StoreError> {
    let number = |name: &str| db.property_int_value(name).ok().flatten().unwrap_or(0);
    // Return early if there has never been a background error. The counter is never reset, so if it
    // is nonzero we still have to check whether the database has recovered since.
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
        // If no memtable is waiting to be flushed, the error must have come from a compaction. We
        // can ignore it, because RocksDB retries the compaction and other operations are
        // unaffected.
        StoreError::NoSpace(_) if number("rocksdb.num-immutable-mem-table") == 0 => None,
        error => Some(error),
    }
}
