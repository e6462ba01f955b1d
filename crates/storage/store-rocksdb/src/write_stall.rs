//! Waits out RocksDB write stalls without blocking inside RocksDB.
//!
//! A writer that stalls inside RocksDB holds the write queue. If the flush that it is waiting for
//! fails because the disk is full, RocksDB's error recovery needs that queue, and the two deadlock.

use std::time::Duration;

use rocksdb::{DB, ErrorKind, WriteBatch};

use crate::options::write_options;

const POLL_INTERVAL: Duration = Duration::from_millis(1);

/// Blocks until writes are no longer stopped. Returns an error if a flush has failed.
///
/// A stall begins when RocksDB switches a full memtable, so this function sends an empty write to
/// trigger the switch. It does not wait if writes are merely delayed, because such a delay is
/// always temporary.
pub(crate) fn wait_until_writable(db: &DB) -> Result<(), rocksdb::Error> {
    let mut options = write_options();
    options.set_no_slowdown(true);
    loop {
        match db.write_opt(WriteBatch::default(), &options) {
            Err(error) if error.kind() == ErrorKind::Incomplete => {}
            result => return result,
        }
        if db.property_int_value("rocksdb.is-write-stopped")? != Some(1) {
            return Ok(());
        }
        std::thread::sleep(POLL_INTERVAL);
    }
}
