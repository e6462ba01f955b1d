//! Tracks the RocksDB databases that are open in this process.
//!
//! RocksDB has background threads and global locks that all databases share. Returning from `main`
//! destroys those locks, which aborts the process if a database is still closing. Call
//! [`wait_until_closed`] before exiting to avoid this, regardless of where the last handle is
//! dropped.

use std::ops::Deref;
use std::time::{Duration, Instant};

use bytes::Bytes;
use parking_lot::{Condvar, Mutex};
use rocksdb::{DB, DBPinnableSlice};
use squorum_store::StoreError;

use crate::Damage;
use crate::bodies::Bodies;

static OPEN: Mutex<usize> = Mutex::new(0);
static CLOSED: Condvar = Condvar::new();

/// A wrapper that includes a RocksDB database in the process-wide count of open databases. The
/// count is incremented before the database is opened, and decremented after it has fully closed.
pub(crate) struct Database {
    db: DB,
    pub(crate) bodies: Bodies,
    pub(crate) damage: Damage,
    /// This field must come last, so that the count is only decremented after `db` has been
    /// dropped.
    _counted: Counted,
}

struct Counted;

impl Database {
    pub(crate) fn open(
        open: impl FnOnce() -> Result<(DB, Bodies), StoreError>,
    ) -> Result<Self, StoreError> {
        *OPEN.lock() += 1;
        let counted = Counted;
        let (db, bodies) = open()?;
        Ok(Self {
            db,
            bodies,
            damage: Damage::default(),
            _counted: counted,
        })
    }

    /// Converts the result of a lookup, reading the body from its file if the row refers to one.
    pub(crate) fn resolve(
        &self,
        key: &[u8],
        found: Result<Option<DBPinnableSlice<'_>>, rocksdb::Error>,
    ) -> Result<Option<Bytes>, StoreError> {
        let Some(value) = found.map_err(|error| self.damage.record(error))? else {
            return Ok(None);
        };
        let body = self.bodies.reader().resolve(key, &value);
        let body = body.map_err(|error| self.damage.note(error))?;
        Ok(Some(body.unwrap_or_else(|| Bytes::copy_from_slice(&value))))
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
