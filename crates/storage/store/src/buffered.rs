//! A write buffer that keeps short-lived rows out of the underlying store.
//!
//! Most messages are deleted soon after they are sent. Their rows are inserted, read and deleted in
//! this buffer without ever reaching the base store. The remaining rows are *spilled*, that is,
//! committed to the base store, when the buffer is full and before every flush.
//!
//! Invariants:
//! 1. A commit locks every part of the buffer that it modifies. A spill captures all parts at the
//!    same instant and commits them as one batch. The base store therefore always contains a prefix
//!    of the committed batches, with no partial batches.
//! 2. Spills run one at a time. After a spill fails, no further spills are attempted, because they
//!    would leave a gap. A spill that fails because the disk is full is merged into the next one,
//!    so rows that have been deleted in the meantime need no space.
//! 3. Parts are locked in ascending order, and no part is locked while the base store is accessed.
//!    A slow disk write therefore never blocks readers.

mod part;
mod snapshot;
mod spill;

use std::mem;
use std::ops::{Range, RangeInclusive};
use std::path::Path;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, AtomicUsize, Ordering};

use bytes::Bytes;
use parking_lot::{Mutex, MutexGuard};

use self::part::{BufferedCursor, PARTS, Part, cursor, part_of, parts_of};
pub use self::snapshot::BufferedSnapshot;
pub use self::spill::SpillOn;
use self::spill::{SpillStatus, Spills};
use crate::stub::Describe;
use crate::{
    DiskNeeds, Replacement, Scrubber, Store, StoreError, View, WriteBatch, wait_for_space,
};

const ALL_PARTS: RangeInclusive<usize> = 0..=PARTS - 1;
/// The buffer is written to the base store when any one of its parts reaches this number of rows.
/// The limit exists because lookups and copies become slower as a part grows.
const PART_ROWS_MAX: usize = 64 * 1024;
/// Maximum size of the buffer while the disk is full. Beyond this size, commits block until space
/// is available, including those that would delete buffered rows. The limit therefore exceeds what
/// the log of any release can hold for replay.
const POSTPONED_BYTES_MAX: usize = 3 << 30;
/// Number of times a reader tries to open a consistent view without taking the spill lock. An
/// attempt fails if a spill (a write of the buffer to the base store) starts at the same time. If
/// every attempt fails, the reader takes the lock, which blocks new spills.
const OPEN_TRIES_MAX: usize = 3;

/// A [`Store`] with a write buffer in front of it. Clones share the same buffer, which is written
/// to the underlying store when the last clone is dropped.
#[derive(Clone, Debug)]
pub struct Buffered<S: Store>(Arc<Shared<S>>);

#[derive(Debug)]
struct Shared<S: Store> {
    base: S,
    parts: [Mutex<Part>; PARTS],
    /// The total size of the buffered writes that have not been spilled yet. This is only modified
    /// while holding the lock of at least one part.
    active_bytes: AtomicUsize,
    spill_bytes: usize,
    spill_on: SpillOn,
    /// The state of the current spill. Holding this lock prevents a new spill from starting.
    spills: Mutex<Spills>,
    spills_started: AtomicU64,
    status: Arc<SpillStatus>,
}

impl<S: Store> Buffered<S> {
    /// Adds a write buffer in front of `base`. The buffer is written to `base` whenever it reaches
    /// `spill_bytes` bytes. Memory use can be twice that amount, because the rows that were written
    /// last time remain in memory for readers.
    pub fn new(base: S, spill_bytes: usize, spill_on: SpillOn) -> Self {
        let status = Arc::<SpillStatus>::default();
        Self(Arc::new(Shared {
            base,
            parts: std::array::from_fn(|_| Mutex::default()),
            active_bytes: AtomicUsize::new(0),
            spill_bytes,
            spill_on,
            spills: Mutex::new(Spills::new(Arc::clone(&status))),
            spills_started: AtomicU64::new(0),
            status,
        }))
    }

    /// Returns the underlying store. It does not contain the most recent writes, and callers must
    /// not write to it directly.
    pub fn base(&self) -> &S {
        &self.0.base
    }
}

impl<S: Store> Shared<S> {
    fn lock(&self, parts: RangeInclusive<usize>) -> Vec<MutexGuard<'_, Part>> {
        self.parts[parts].iter().map(Mutex::lock).collect()
    }

    /// Adds `batch` to the buffer. Returns `true` if the buffer is now full.
    fn write(&self, batch: WriteBatch) -> bool {
        let numbers = batch.writes().iter().map(|write| part_of(&write.key));
        let Some((first, last)) = numbers.clone().min().zip(numbers.max()) else {
            return false;
        };
        let mut parts = self.lock(first..=last);
        let active = parts.iter_mut().map(|part| Arc::make_mut(&mut part.active));
        let mut active: Vec<_> = active.collect();
        let before: usize = active.iter().map(|layer| layer.bytes()).sum();
        for write in batch {
            active[part_of(&write.key) - first].write(write);
        }
        let after: usize = active.iter().map(|layer| layer.bytes()).sum();
        let growth = after.wrapping_sub(before);
        self.active_bytes.fetch_add(growth, Ordering::Relaxed);
        self.active_bytes.load(Ordering::Relaxed) >= self.spill_bytes
            || active.iter().any(|layer| layer.len() >= PART_ROWS_MAX)
    }

    fn spill(&self, spills: &mut Spills, on: SpillOn) -> Result<(), StoreError> {
        let postponed = spills.finish()?;
        spills.begin(&self.base, self.take_active(postponed), on)
    }

    /// Returns the size of the rows that the base store does not have yet.
    fn unspilled_bytes(&self) -> usize {
        self.active_bytes.load(Ordering::Relaxed) + self.status.bytes.load(Ordering::Relaxed)
    }

    /// Writes the buffer to the base store. If the disk is full, the write is postponed and the
    /// buffer keeps growing.
    fn spill_or_postpone(&self, spills: &mut Spills) -> Result<(), StoreError> {
        if self.unspilled_bytes() >= POSTPONED_BYTES_MAX {
            return wait_for_space(|| self.spill(spills, SpillOn::Caller));
        }
        match self.spill(spills, self.spill_on) {
            Err(StoreError::NoSpace(_)) => Ok(()),
            spilled => spilled,
        }
    }

    /// Writes the buffer to the base store on the current thread. On success, the base store
    /// contains everything that was committed before the call.
    fn spill_now(&self) -> Result<(), StoreError> {
        self.spill(&mut self.spills.lock(), SpillOn::Caller)
    }

    /// Takes the buffered writes out of every part so that they can be spilled, and returns the
    /// parts as they were before the call.
    ///
    /// Each part starts a new, empty active layer. Its old active layer becomes the spilled layer,
    /// where readers can still find it. If the last spill was `postponed`, the spilled layer has not
    /// reached the base store, and the two layers are merged.
    fn take_active(&self, postponed: bool) -> Vec<Part> {
        let mut parts = self.lock(ALL_PARTS);
        self.spills_started.fetch_add(1, Ordering::SeqCst);
        let take = |part: &mut MutexGuard<'_, Part>| {
            let mut before = mem::take(&mut **part);
            if postponed {
                before.merge_layers();
            }
            part.spilled = Arc::clone(&before.active);
            before
        };
        let taken = Vec::from_iter(parts.iter_mut().map(take));
        let bytes = taken.iter().map(|part| part.active.bytes()).sum();
        self.status.bytes.store(bytes, Ordering::Relaxed);
        self.active_bytes.store(0, Ordering::Relaxed);
        taken
    }

    /// Opens a consistent view of the store. Returns a copy of each of the given buffer parts,
    /// together with a view of the base store. The view of the base store never contains a write
    /// that was made after the parts were copied.
    fn open<T>(&self, parts: RangeInclusive<usize>, open_base: impl Fn() -> T) -> (Vec<Part>, T) {
        let open = || {
            let locked = self.lock(parts.clone()).into_iter();
            let parts: Vec<Part> = locked.map(|part| part.clone()).collect();
            (parts, open_base())
        };
        for _ in 0..OPEN_TRIES_MAX {
            let spills = self.spills_started.load(Ordering::SeqCst);
            let opened = open();
            if self.spills_started.load(Ordering::SeqCst) == spills {
                return opened;
            }
        }
        let _spills = self.spills.lock();
        open()
    }
}

impl<S: Store> Drop for Shared<S> {
    fn drop(&mut self) {
        // Errors can be ignored, because any lost writes are replayed from the Raft log after a
        // restart.
        let _ = self.spill_now();
    }
}

impl<S: Store> View for Buffered<S> {
    type Cursor<'a> = BufferedCursor<S::Cursor<'a>>;

    fn get(&self, key: &[u8]) -> Result<Option<Bytes>, StoreError> {
        self.get_buffered(key)
            .map_or_else(|| self.base().get(key), Ok)
    }

    fn get_buffered(&self, key: &[u8]) -> Option<Option<Bytes>> {
        self.0.parts[part_of(key)].lock().get(key)
    }

    fn scan(&self, range: Range<&[u8]>) -> Result<Self::Cursor<'_>, StoreError> {
        let scan = || self.base().scan(range.clone());
        let (parts, base) = self.0.open(parts_of(&range), scan);
        Ok(cursor(base?, &parts, &range))
    }

    fn scan_keys(&self, range: Range<&[u8]>) -> Result<Self::Cursor<'_>, StoreError> {
        let scan = || self.base().scan_keys(range.clone());
        let (parts, base) = self.0.open(parts_of(&range), scan);
        Ok(cursor(base?, &parts, &range))
    }
}

impl<S: Store> Store for Buffered<S> {
    type Snapshot = BufferedSnapshot<S::Snapshot>;

    fn commit(&self, batch: WriteBatch) -> Result<(), StoreError> {
        let begun = self.0.spills_started.load(Ordering::SeqCst);
        if self.0.write(batch) {
            let mut spills = self.0.spills.lock();
            // Another group may have started writing out the buffer while we were waiting for the
            // lock. In that case, there is nothing left for us to do.
            if self.0.spills_started.load(Ordering::SeqCst) == begun {
                self.0.spill_or_postpone(&mut spills)?;
            }
        }
        self.0.status.fatal.get().cloned().map_or(Ok(()), Err)
    }

    fn flush(&self) -> Result<(), StoreError> {
        self.0.spill_now()?;
        self.base().flush()
    }

    fn snapshot(&self) -> Self::Snapshot {
        let (parts, base) = self.0.open(ALL_PARTS, || self.base().snapshot());
        BufferedSnapshot { base, parts }
    }

    fn prepare_range(
        &self,
        range: Range<Bytes>,
        rows: &mut dyn Iterator<Item = Result<(Bytes, Bytes), StoreError>>,
        scratch: &Path,
    ) -> Result<Replacement, StoreError> {
        let replacement = self.base().prepare_range(range, rows, scratch)?;
        let shared = Arc::clone(&self.0);
        Ok(Replacement::new(move || {
            // Empty the buffer first, because any buffered rows in the range would hide the new
            // rows. We have to write the buffer out twice. The first write leaves a copy of the
            // rows in memory for readers, and the second one discards that copy.
            wait_for_space(|| shared.spill_now())?;
            wait_for_space(|| shared.spill_now())?;
            replacement.replace()
        }))
    }

    fn memory_bytes(&self) -> u64 {
        let parts = self.0.parts.iter().map(Mutex::lock);
        let bytes = parts.map(|part| part.active.bytes() + part.spilled.bytes());
        bytes.sum::<usize>() as u64 + self.base().memory_bytes()
    }

    fn failure(&self) -> Option<StoreError> {
        let failure = self.0.status.failure();
        failure.or_else(|| self.base().failure())
    }

    fn disk_needs(&self) -> DiskNeeds {
        let mut needs = self.base().disk_needs();
        needs.flush_bytes += self.0.spill_bytes as u64;
        // One spill normally runs while the buffer fills up again.
        let overflow_bytes = (self.0.unspilled_bytes()).saturating_sub(2 * self.0.spill_bytes);
        needs.overflow_bytes += overflow_bytes as u64;
        needs
    }

    fn disk_needs_growth_bytes(&self) -> u64 {
        self.base().disk_needs_growth_bytes()
    }

    fn stored_bytes(&self) -> u64 {
        self.0.unspilled_bytes() as u64 + self.base().stored_bytes()
    }

    fn disk_bytes(&self, ranges: &[Range<Bytes>]) -> Vec<u64> {
        self.base().disk_bytes(ranges)
    }

    fn reclaim(&self, bytes_max: u64) -> Result<bool, StoreError> {
        self.base().reclaim(bytes_max)
    }

    fn collect_garbage(&self) -> Result<bool, StoreError> {
        self.base().collect_garbage()
    }

    fn enable_body_files(&self) {
        self.base().enable_body_files();
    }

    fn enable_stubs(&self, describe: Describe) {
        self.base().enable_stubs(describe);
    }

    fn scrubber(&self) -> Box<dyn Scrubber> {
        self.base().scrubber()
    }

    fn reclaim_range(&self, range: Range<Bytes>) {
        self.base().reclaim_range(range);
    }

    fn allow_compactions(&self, allowed: bool) -> Result<(), StoreError> {
        self.base().allow_compactions(allowed)
    }
}
