//! Waits for RocksDB write stalls to end, so that a commit never blocks inside RocksDB.
//!
//! Blocking there can deadlock. A stalled writer holds RocksDB's write queue while it waits for a
//! flush. If that flush fails because the disk is full, error recovery needs the same queue and can
//! never run.

use std::time::Duration;

use rocksdb::{DB, ErrorKind, WriteBatch};

use crate::options::write_options;

const POLL_INTERVAL: Duration = Duration::from_millis(1);

/// Blocks while RocksDB has stopped accepting writes. Returns an error if a flush has failed.
///
/// A stall only begins when RocksDB replaces a full memtable, so we first send an empty write to
/// trigger that. We do not wait if RocksDB is merely slowing writes down, because such a delay is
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
