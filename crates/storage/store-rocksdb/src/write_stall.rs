//! Waits for RocksDB write stalls to end, so that a commit never blocks inside RocksDB.
//!
//! Blocking there can deadlock. A stalled writer holds RocksDB's write queue while it waits for a
//! flush. If that flush fails because the disk is full, error recovery needs the same queue and can
//! never run.

use std::time::Duration;

use rocksdb::{DB, ErrorKind, WriteBatch};

use crate::options::write_options;

const POLL_INTERVAL: Duration = Duration::from_millis(1);

/// Blocks for as long as RocksDB is refusing writes. Returns an error if a flush has failed.
///
/// RocksDB only starts a write stall when it replaces a full memtable. We therefore send an empty
/// write first, which makes RocksDB replace the memtable if it is full. If RocksDB is only slowing
/// writes down, we return immediately, because such a delay is always temporary.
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
