//! A buffer in front of a store, for rows that live for moments.
//!
//! Most messages are deleted soon after they were sent. Here their rows are inserted, read and
//! deleted without the base hearing of them. What is left is *spilled*, committed to the base, when
//! the buffer is full and before every flush.
//!
//! Invariants:
//! 1. A commit holds all parts that it changes, and a spill takes all parts at one moment and
//!    commits them as one batch. So the base has a prefix of the batches, each whole.
//! 2. Spills follow each other. After one has failed there is no other, which would leave a hole.
//!    A spill that finds the disk full is repeated first; meanwhile commits go on and stay in memory.
//! 3. Parts are locked in their order, and never while the base is used: a disk that is slow to
//!    write holds up no reader.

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
use self::spill::{Failures, Spills};
use crate::{DiskNeeds, Replacement, Store, StoreError, View, WriteBatch, wait_for_space};

const ALL_PARTS: RangeInclusive<usize> = 0..=PARTS - 1;
/// A part with so many rows makes the buffer full: each row more makes its searches and copies slower.
const PART_ROWS_MAX: usize = 64 * 1024;
/// While the disk is full the buffer may grow to this size. Beyond it, commits wait for space.
const POSTPONED_BYTES_MAX: usize = 1 << 30;
/// A reader that spills have overtaken so often makes the next one wait.
const OPEN_TRIES_MAX: usize = 3;

/// A store with a buffer. Clones share both; the last one spills.
#[derive(Clone, Debug)]
pub struct Buffered<S: Store>(Arc<Shared<S>>);

#[derive(Debug)]
struct Shared<S: Store> {
    base: S,
    parts: [Mutex<Part>; PARTS],
    /// Of all young layers. Changes only under the lock of a part.
    young_bytes: AtomicUsize,
    spill_bytes: usize,
    spill_on: SpillOn,
    /// No spill begins while this is held.
    spills: Mutex<Spills>,
    spills_begun: AtomicU64,
    failures: Arc<Failures>,
}

impl<S: Store> Buffered<S> {
    /// Spills when `spill_bytes` have gathered. Takes twice as much memory: what was spilled last
    /// stays for readers.
    pub fn new(base: S, spill_bytes: usize, spill_on: SpillOn) -> Self {
        let failures = Arc::<Failures>::default();
        Self(Arc::new(Shared {
            base,
            parts: std::array::from_fn(|_| Mutex::default()),
            young_bytes: AtomicUsize::new(0),
            spill_bytes,
            spill_on,
            spills: Mutex::new(Spills::new(Arc::clone(&failures))),
            spills_begun: AtomicU64::new(0),
            failures,
        }))
    }

    /// The store behind the buffer. It lacks the latest rows, and nobody else may write to it.
    pub fn base(&self) -> &S {
        &self.0.base
    }
}

impl<S: Store> Shared<S> {
    fn lock(&self, parts: RangeInclusive<usize>) -> Vec<MutexGuard<'_, Part>> {
        self.parts[parts].iter().map(Mutex::lock).collect()
    }

    /// True if the buffer is full.
    fn write(&self, batch: WriteBatch) -> bool {
        let numbers = batch.writes().iter().map(|write| part_of(&write.key));
        let Some((first, last)) = numbers.clone().min().zip(numbers.max()) else {
            return false;
        };
        let mut parts = self.lock(first..=last);
        let young = parts.iter_mut().map(|part| Arc::make_mut(&mut part.young));
        let mut young: Vec<_> = young.collect();
        let before: usize = young.iter().map(|layer| layer.bytes()).sum();
        for write in batch {
            young[part_of(&write.key) - first].write(write);
        }
        let after: usize = young.iter().map(|layer| layer.bytes()).sum();
        let growth = after.wrapping_sub(before);
        self.young_bytes.fetch_add(growth, Ordering::Relaxed);
        self.young_bytes.load(Ordering::Relaxed) >= self.spill_bytes
            || young.iter().any(|layer| layer.len() >= PART_ROWS_MAX)
    }

    fn spill(&self, spills: &mut Spills, on: SpillOn) -> Result<(), StoreError> {
        spills.finish(&self.base)?;
        spills.begin(&self.base, self.take_young(), on)
    }

    /// Spills a full buffer, or lets it grow if the disk is full.
    fn spill_or_postpone(&self, spills: &mut Spills) -> Result<(), StoreError> {
        let bytes = self.young_bytes.load(Ordering::Relaxed);
        if bytes >= POSTPONED_BYTES_MAX {
            return wait_for_space(|| self.spill(spills, self.spill_on));
        }
        if bytes < spills.retry_at_bytes {
            return Ok(());
        }
        match self.spill(spills, self.spill_on) {
            Err(StoreError::NoSpace(_)) => {
                spills.retry_at_bytes = bytes + self.spill_bytes;
                Ok(())
            }
            spilled => spilled,
        }
    }

    /// Returns when the base has all that was committed before the call.
    fn spill_now(&self) -> Result<(), StoreError> {
        self.spill(&mut self.spills.lock(), SpillOn::Caller)
    }

    /// Makes every young layer the spilled one. Answers the parts as they were.
    fn take_young(&self) -> Vec<Part> {
        let mut parts = self.lock(ALL_PARTS);
        self.young_bytes.store(0, Ordering::Relaxed);
        self.spills_begun.fetch_add(1, Ordering::SeqCst);
        let take = |part: &mut MutexGuard<'_, Part>| {
            let before = mem::take(&mut **part);
            part.spilled = Arc::clone(&before.young);
            before
        };
        parts.iter_mut().map(take).collect()
    }

    /// Some parts, and a view of the base that has nothing later than they have.
    fn open<T>(&self, parts: RangeInclusive<usize>, open_base: impl Fn() -> T) -> (Vec<Part>, T) {
        let open = || {
            let locked = self.lock(parts.clone()).into_iter();
            let parts: Vec<Part> = locked.map(|part| part.clone()).collect();
            (parts, open_base())
        };
        for _ in 0..OPEN_TRIES_MAX {
            let spills = self.spills_begun.load(Ordering::SeqCst);
            let opened = open();
            if self.spills_begun.load(Ordering::SeqCst) == spills {
                return opened;
            }
        }
        let _spills = self.spills.lock();
        open()
    }
}

impl<S: Store> Drop for Shared<S> {
    fn drop(&mut self) {
        // What fails here is applied again from the log.
        let _ = self.spill_now();
    }
}

impl<S: Store> View for Buffered<S> {
    type Cursor<'a> = BufferedCursor<S::Cursor<'a>>;

    fn get(&self, key: &[u8]) -> Result<Option<Bytes>, StoreError> {
        self.glance(key).map_or_else(|| self.base().get(key), Ok)
    }

    fn glance(&self, key: &[u8]) -> Option<Option<Bytes>> {
        self.0.parts[part_of(key)].lock().get(key)
    }

    fn scan(&self, range: Range<&[u8]>) -> Result<Self::Cursor<'_>, StoreError> {
        let scan = || self.base().scan(range.clone());
        let (parts, base) = self.0.open(parts_of(&range), scan);
        Ok(cursor(base?, &parts, &range))
    }
}

impl<S: Store> Store for Buffered<S> {
    type Snapshot = BufferedSnapshot<S::Snapshot>;

    fn commit(&self, batch: WriteBatch) -> Result<(), StoreError> {
        let begun = self.0.spills_begun.load(Ordering::SeqCst);
        if self.0.write(batch) {
            let mut spills = self.0.spills.lock();
            // Another group may have spilled meanwhile.
            if self.0.spills_begun.load(Ordering::SeqCst) == begun {
                self.0.spill_or_postpone(&mut spills)?;
            }
        }
        self.0.failures.fatal.get().cloned().map_or(Ok(()), Err)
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
            // Old rows of the range would hide the new ones. Each spill empties one layer of them.
            wait_for_space(|| shared.spill_now())?;
            wait_for_space(|| shared.spill_now())?;
            replacement.replace()
        }))
    }

    fn memory_bytes(&self) -> u64 {
        let parts = self.0.parts.iter().map(Mutex::lock);
        let bytes = parts.map(|part| part.young.bytes() + part.spilled.bytes());
        bytes.sum::<usize>() as u64 + self.base().memory_bytes()
    }

    fn failure(&self) -> Option<StoreError> {
        let failure = self.0.failures.current();
        failure.or_else(|| self.base().failure())
    }

    fn disk_needs(&self) -> DiskNeeds {
        let mut needs = self.base().disk_needs();
        needs.flush_bytes += self.0.spill_bytes as u64;
        needs
    }

    fn stored_bytes(&self) -> u64 {
        self.0.young_bytes.load(Ordering::Relaxed) as u64 + self.base().stored_bytes()
    }

    fn disk_bytes(&self, ranges: &[Range<Bytes>]) -> Vec<u64> {
        self.base().disk_bytes(ranges)
    }

    fn reclaim(&self, bytes_max: u64) -> Result<bool, StoreError> {
        self.base().reclaim(bytes_max)
    }

    fn allow_rewrites(&self, allowed: bool) -> Result<(), StoreError> {
        self.base().allow_rewrites(allowed)
    }
}
