//! The databases of this process, and when the last of them is closed.
//!
//! RocksDB keeps threads, and locks that all databases share. A process that ends by returning from
//! `main` tears the locks down; a database that is still being closed then aborts the process. So
//! whoever ends one waits for that, however its handles came to be dropped.

use std::ops::Deref;
use std::time::{Duration, Instant};

use parking_lot::{Condvar, Mutex};
use rocksdb::DB;

use crate::Damage;

static OPEN: Mutex<usize> = Mutex::new(0);
static CLOSED: Condvar = Condvar::new();

/// A database that counts as open from the start of its opening until it is closed.
pub(crate) struct Database {
    db: DB,
    pub(crate) damage: Damage,
    /// Fields are dropped in this order.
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

/// Waits until every database of this process is closed: all handles dropped, and what was in memory
/// flushed. False if that takes longer than `patience`.
pub fn wait_until_closed(patience: Duration) -> bool {
    let deadline = Instant::now() + patience;
    let mut open = OPEN.lock();
    while *open > 0 {
        if CLOSED.wait_until(&mut open, deadline).timed_out() {
            return *open == 0;
        }
    }
    true
}
