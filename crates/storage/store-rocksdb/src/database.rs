//! Tracks the RocksDB databases that are open in this process.
//!
//! RocksDB has background threads and global locks that all databases share. Returning from `main`
//! destroys those locks, which aborts the process if a database is still closing. Call
//! [`wait_until_closed`] before exiting to avoid this, regardless of where the last handle is
//! dropped.

use std::ops::Deref;
use std::time::{Duration, Instant};

use parking_lot::{Condvar, Mutex};
use rocksdb::DB;

use crate::Damage;

static OPEN: Mutex<usize> = Mutex::new(0);
static CLOSED: Condvar = Condvar::new();

/// A wrapper that includes a RocksDB database in the process-wide count of open databases. The
/// count is incremented before the database is opened, and decremented after it has fully closed.
pub(crate) struct Database {
    db: DB,
    pub(crate) damage: Damage,
    /// This field must come last, so that the count is only decremented after `db` has been
    /// dropped.
    _counted: Counted,
}

struct Counted;

impl Database {
    pub(crate) fn open(
        open: impl FnOnce() -> Result<DB, rocksdb::Error>,
    ) -> Result<Self, rocksdb::Error> {
        *OPEN.lock() += 1;
        let counted = Counted;
        Ok(Self {
            db: open()?,
            damage: Damage::default(),
            _counted: counted,
        })
    }
}

impl Drop for Counted {
    fn drop(&mut self) {
        *OPEN.lock() -= 1;
        CLOSED.notify_all();
    }
}

impl Deref for Database {
    type Target = DB;

    fn deref(&self) -> &DB {
        &self.db
    }
}

/// Waits until every database in this process has been closed. Returns `false` if `timeout` elapses
/// first.
///
/// A database is closed once all of its handles have been dropped and its memtables have been
/// flushed.
pub fn wait_until_closed(timeout: Duration) -> bool {
    let deadline = Instant::now() + timeout;
    let mut open = OPEN.lock();
    while *open > 0 {
        if CLOSED.wait_until(&mut open, deadline).timed_out() {
            return *open == 0;
        }
    }
    true
}
