use rocksdb::{DB, ErrorKind, WaitForCompactOptions};
use squorum_store::StoreError;

use crate::error::store_error;

/// Zero would wait for ever.
const AT_ONCE_MICROSECONDS: u64 = 1;

/// The error after which the database writes no tables any more. It may recover where a disk was
/// full.
///
/// Waiting for the database's background work tells of the error without a write, which would be
/// noted as one more error.
pub(crate) fn failure(db: &DB) -> Option<StoreError> {
    let number = |name: &str| db.property_int_value(name).ok().flatten().unwrap_or(0);
    // Errors are counted and never forgotten; most databases have none.
    if number("rocksdb.background-errors") == 0 {
        return None;
    }
    let mut options = WaitForCompactOptions::default();
    options.set_timeout(AT_ONCE_MICROSECONDS);
    let error = db.wait_for_compact(&options).err()?;
    if error.kind() == ErrorKind::TimedOut {
        return None;
    }
    match store_error(error) {
        StoreError::Closed => None,
        // The error is of a compaction, which is tried again. Everything else goes on.
        StoreError::NoSpace(_) if number("rocksdb.num-immutable-mem-table") == 0 => None,
        error => Some(error),
    }
}
