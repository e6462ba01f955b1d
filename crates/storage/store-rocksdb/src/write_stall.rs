//! Waits for the end of a write stall outside RocksDB.
//!
//! A writer that is stalled inside RocksDB holds the write queue. If the flush that it waits for finds the
//! disk full, RocksDB's recovery needs that queue, and the two wait for each other indefinitely.

use std::time::Duration;

use rocksdb::{DB, ErrorKind, WriteBatch};

use crate::options::write_options;

const POLL_INTERVAL: Duration = Duration::from_millis(1);

/// Blocks until the next write will not be stopped, or returns the error of a failed flush.
///
/// An empty write makes RocksDB switch a full memtable, which is when a stall begins. Writes that are only
/// slowed down proceed, because that delay ends by itself.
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
