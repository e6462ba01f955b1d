//! An in-memory [`Store`] for tests and simulation, with the same crash behavior as the RocksDB
//! store.
//!
//! Invariants:
//! 1. `live` equals `durable` with every batch in `unflushed` applied in order.
//! 2. A crash preserves `durable` plus a prefix of `unflushed`, with no gaps or partial batches.
//! 3. After a crash, the old handles return [`StoreError::Closed`], because they belong to the
//!    crashed process.
//!
//! Like a RocksDB memtable, `unflushed` is bounded. When it exceeds `memtable_bytes`, the oldest
//! batches are flushed automatically.

mod cursor;
mod fault;
mod gate;
mod state;

use std::fmt;
use std::ops::Range;
use std::path::Path;
use std::sync::Arc;

use bytes::Bytes;
use parking_lot::Mutex;

pub use self::cursor::MemoryCursor;
pub use self::fault::{Fault, Operation};
use self::gate::Gate;
use self::state::{Rows, State};
use crate::scrub::Scan;
use crate::{
    Change, CheckedRows, Replacement, Scrubber, Store, StoreError, View, Write, WriteBatch,
};

/// Default limit on the size of unflushed batches, in bytes.
const MEMTABLE_BYTES: usize = 8 << 20;

/// An in-memory [`Store`]. Clones share the same state.
#[derive(Clone)]
pub struct MemoryStore {
    state: Arc<Mutex<State>>,
    preparing: Arc<Gate>,
}

impl MemoryStore {
    pub fn new() -> Self {
        Self::with_memtable_bytes(MEMTABLE_BYTES)
    }

    /// Creates a store that automatically flushes its oldest batches whenever more than
    /// `memtable_bytes` bytes are unflushed.
    pub fn with_memtable_bytes(memtable_bytes: usize) -> Self {
        Self {
            state: Arc::new(Mutex::new(State::new(memtable_bytes))),
            preparing: Arc::default(),
        }
    }

    /// Simulates a crash and returns the recovered store. All flushed batches survive, and `seed`
    /// determines how many of the later batches survive, in commit order. This handle and its
    /// clones are closed.
    pub fn crash(&self, seed: u64) -> Self {
        Self {
            state: Arc::new(Mutex::new(self.state.lock().crash(seed))),
            preparing: Arc::default(),
        }
    }

    /// Simulates copying the files of a running store. The copy contains what would survive a
    /// [`crash`](Self::crash) with the same `seed`, but this store remains open.
    pub fn fork(&self, seed: u64) -> Self {
        Self {
            state: Arc::new(Mutex::new(self.state.lock().clone().crash(seed))),
            preparing: Arc::default(),
        }
    }

    /// Schedules a [`Fault`], replacing any pending fault.
    pub fn inject(&self, fault: Fault) {
        self.state.lock().fault = Some(fault);
    }

    /// Simulates a full disk. While `is_full` is set, every write fails with
    /// [`StoreError::NoSpace`].
    pub fn set_full(&self, is_full: bool) {
        self.state.lock().is_full = is_full;
    }

    /// Cancels the pending fault, if any.
    pub fn clear_fault(&self) {
        self.state.lock().fault = None;
    }

    /// Returns `true` if a fault is pending.
    pub fn has_fault(&self) -> bool {
        self.state.lock().fault.is_some()
    }

    /// Pauses or resumes calls to [`prepare_range`](Store::prepare_range). Tests use this to
    /// simulate a very large snapshot that takes a long time to install.
    pub fn hold_preparing(&self, is_held: bool) {
        self.preparing.set_closed(is_held);
    }

    /// Returns the rows that are certain to survive a crash.
    pub fn flushed(&self) -> MemorySnapshot {
        let rows = Arc::new(self.state.lock().durable.clone());
        MemorySnapshot { rows }
    }

    /// Simulates a disk that returns `value` for a row from now on. Returns `false`, and has no
    /// effect, unless the current value of the row has been flushed.
    pub fn alter(&self, key: &[u8], value: Bytes) -> bool {
        self.state.lock().alter(key, value)
    }

    /// Simulates permanent damage to a table file, which a scrub finds before any reader does.
    pub fn damage_table(&self) {
        self.state.lock().has_damaged_table = true;
    }

    pub fn has_damaged_table(&self) -> bool {
        self.state.lock().has_damaged_table
    }

    fn rows(&self) -> Result<Arc<Rows>, StoreError> {
        Ok(Arc::clone(&self.state.lock().open()?.live))
    }
}

impl Default for MemoryStore {
    fn default() -> Self {
        Self::new()
    }
}

impl fmt::Debug for MemoryStore {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        formatter
            .debug_struct("MemoryStore")
            .finish_non_exhaustive()
    }
}

impl View for MemoryStore {
    type Cursor<'a> = MemoryCursor;

    fn get(&self, key: &[u8]) -> Result<Option<Bytes>, StoreError> {
        Ok(self.state.lock().open()?.live.get(key).cloned())
    }

    fn scan(&self, range: Range<&[u8]>) -> Result<MemoryCursor, StoreError> {
        Ok(MemoryCursor::new(self.rows()?, range))
    }
}

impl Store for MemoryStore {
    type Snapshot = MemorySnapshot;

    fn commit(&self, batch: WriteBatch) -> Result<(), StoreError> {
        let mut state = self.state.lock();
        state.run(Operation::Commit, |state| state.commit(batch))
    }

    fn flush(&self) -> Result<(), StoreError> {
        self.state.lock().run(Operation::Flush, State::flush)
    }

    /// Returns a snapshot of the store. If the store is closed, the snapshot is empty.
    fn snapshot(&self) -> MemorySnapshot {
        MemorySnapshot {
            rows: self.rows().unwrap_or_default(),
        }
    }

    fn prepare_range(
        &self,
        range: Range<Bytes>,
        rows: &mut dyn Iterator<Item = Result<(Bytes, Bytes), StoreError>>,
        _scratch: &Path,
    ) -> Result<Replacement, StoreError> {
        let puts = CheckedRows::new(range.clone(), rows)?
            .map(|row| row.map(|(key, value)| Write::new(key, Change::Put(value))))
            .collect::<Result<Vec<_>, _>>()?;
        self.preparing.pass();
        let state = Arc::clone(&self.state);
        Ok(Replacement::new(move || {
            let mut state = state.lock();
            state.run(Operation::ReplaceRange, |state| state.replace(range, puts))
        }))
    }

    fn scrubber(&self) -> Box<dyn Scrubber> {
        let damage = self.has_damaged_table().then(|| "injected fault".into());
        let store = self.clone();
        Box::new(Scan { store, damage })
    }

    fn memory_bytes(&self) -> u64 {
        self.state.lock().memory_bytes()
    }
}

/// A point-in-time view of a [`MemoryStore`].
#[derive(Clone)]
pub struct MemorySnapshot {
    rows: Arc<Rows>,
}

impl fmt::Debug for MemorySnapshot {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        formatter
            .debug_struct("MemorySnapshot")
            .field("rows", &self.rows.len())
            .finish()
    }
}

impl View for MemorySnapshot {
    type Cursor<'a> = MemoryCursor;

    fn get(&self, key: &[u8]) -> Result<Option<Bytes>, StoreError> {
        Ok(self.rows.get(key).cloned())
    }

    fn scan(&self, range: Range<&[u8]>) -> Result<MemoryCursor, StoreError> {
        Ok(MemoryCursor::new(Arc::clone(&self.rows), range))
    }
}
