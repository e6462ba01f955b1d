//! The ordered key-value store that holds the state of the replicated state machines.
//!
//! A [`Store`] contains the applied state of every Raft group on a node, with a separate key range
//! for each group. It has no write-ahead log of its own, because lost writes are replayed from the
//! Raft log. Recovery relies on three guarantees:
//!
//! 1. A [`WriteBatch`] is atomic, both for readers and across a crash.
//! 2. After a crash, the store contains a *prefix* of the committed batches, in commit order across
//!    all groups. The prefix includes everything committed before the last successful
//!    [`Store::flush`].
//! 3. A [`Store::Snapshot`] is not affected by later commits.
//!
//! State machines are generic over [`View`] and [`Txn`], so the same code runs on RocksDB and on
//! the in-memory store in [`memory`]. Both implementations are tested with the [`conformance`]
//! suite. [`Buffered`] can wrap either one to keep short-lived rows from reaching it. The rest of the
//! node holds a [`StateStore`], which hides the implementation behind a trait object.

mod batch;
mod body_rows;
mod buffered;
pub mod conformance;
mod digest;
mod disk_needs;
mod erased;
mod error;
mod key;
mod layer;
pub mod memory;
mod overlay;
mod replacement;
mod rows;
mod scrub;
pub mod stub;
pub mod typed;
mod view;

pub use batch::{Change, Write, WriteBatch};
pub use body_rows::{BODY_TABLE, BodyOwner, body_owner};
pub use buffered::{Buffered, BufferedSnapshot, SpillOn};
pub use digest::{chain_digest, digest_range};
pub use disk_needs::DiskNeeds;
pub use erased::{StateSnapshot, StateStore};
pub use error::{StoreError, wait_for_space};
pub use key::Key;
pub use layer::{Layer, LayerCursor};
pub use overlay::Overlay;
pub use replacement::Replacement;
pub use rows::CheckedRows;
pub use scrub::{Scrubbed, Scrubber};
pub use view::{Cursor, Row, Txn, View};

use std::ops::Range;
use std::path::Path;

use bytes::Bytes;

/// A crash-consistent ordered map that is shared by all groups on a node. Implementations must be
/// cheap to clone.
pub trait Store: View + Clone + Send + Sync + 'static {
    /// An immutable point-in-time view of the store.
    type Snapshot: View + Send + Sync + 'static;

    /// Returns a handle to this store that hides its type.
    fn handle(&self) -> StateStore {
        StateStore::new(self.clone())
    }

    /// Applies a batch atomically. The writes are visible to readers when this method returns, but
    /// are only guaranteed to be durable after [`flush`](Self::flush).
    fn commit(&self, batch: WriteBatch) -> Result<(), StoreError>;

    /// Makes everything committed before the call durable. This may block for a long time.
    fn flush(&self) -> Result<(), StoreError>;

    /// Returns a snapshot of the current contents of the store.
    fn snapshot(&self) -> Self::Snapshot;

    /// Atomically replaces all rows in `range` with `rows`, which must be sorted by key.
    ///
    /// After a crash, the range contains either the old rows or the new rows. Once this method
    /// returns, the new rows and all earlier commits are durable.
    ///
    /// `scratch` is a directory for temporary files, which must be on the same file system as the
    /// store. Any files that a crash leaves there can be deleted.
    ///
    /// The caller must not commit to `range` during the call. A group satisfies this because it
    /// applies no entries while it installs a snapshot. Concurrent commits to other ranges are
    /// allowed, but a crash may lose them while keeping the new rows, because the prefix guarantee
    /// only orders batches relative to each other.
    fn replace_range(
        &self,
        range: Range<Bytes>,
        rows: &mut dyn Iterator<Item = Result<(Bytes, Bytes), StoreError>>,
        scratch: &Path,
    ) -> Result<(), StoreError> {
        self.prepare_range(range, rows, scratch)?.replace()
    }

    /// Performs the slow part of [`replace_range`](Self::replace_range) without modifying the
    /// store, so the range can still be read and written concurrently. Call
    /// [`Replacement::replace`] to complete the operation.
    fn prepare_range(
        &self,
        range: Range<Bytes>,
        rows: &mut dyn Iterator<Item = Result<(Bytes, Bytes), StoreError>>,
        scratch: &Path,
    ) -> Result<Replacement, StoreError>;

    /// Returns the store's current memory use in bytes, for metrics.
    fn memory_bytes(&self) -> u64;

    /// Returns the error that prevents the store from writing its in-memory data to disk, if any.
    /// An idle store has no commits that could return the error, so polling this method is the only
    /// way to detect it. Implementations must not block.
    fn failure(&self) -> Option<StoreError> {
        None
    }

    /// Returns the free disk space that must be reserved for the store. An in-memory store needs
    /// none.
    fn disk_needs(&self) -> DiskNeeds {
        DiskNeeds::default()
    }

    /// Returns the amount by which the [`disk_needs`](Self::disk_needs) can still grow as rows are
    /// added.
    fn disk_needs_growth_bytes(&self) -> u64 {
        0
    }

    /// Returns the approximate size of all rows, including those that have not been flushed yet.
    fn stored_bytes(&self) -> u64 {
        0
    }

    /// Returns the approximate disk space used by each of `ranges`, in bytes.
    fn disk_bytes(&self, ranges: &[Range<Bytes>]) -> Vec<u64> {
        vec![0; ranges.len()]
    }

    /// Compacts some files that contain many deleted rows in order to free disk space, writing at
    /// most `bytes_max` bytes.
    ///
    /// This method blocks. It returns `false` if no compaction is worthwhile or none fits within
    /// the limit.
    fn reclaim(&self, _bytes_max: u64) -> Result<bool, StoreError> {
        Ok(false)
    }

    /// Frees the disk space that is worth freeing even if plenty is available. This method blocks,
    /// and returns `true` if it should be called again soon.
    fn collect_garbage(&self) -> Result<bool, StoreError> {
        Ok(false)
    }

    /// Allows the store to keep the values of [`BODY_TABLE`] in separate files, which older versions
    /// cannot read. This has no effect on the results of reads.
    fn enable_body_files(&self) {}

    /// Allows the store to keep an outline of each row that it moves to a file, which older versions
    /// cannot read. If such a row is damaged, reads return a [`stub`] instead of an error.
    fn enable_stubs(&self, _describe: stub::Describe) {}

    /// Starts a pass over the store's files.
    fn scrubber(&self) -> Box<dyn Scrubber> {
        let (store, damage) = (self.clone(), None);
        Box::new(scrub::Scan { store, damage })
    }

    /// Frees the disk space of the rows that [`replace_range`](Self::replace_range) has removed
    /// from `range`. This method blocks.
    fn reclaim_range(&self, _range: Range<Bytes>) {}

    /// Enables or disables automatic compactions, which temporarily need additional disk space.
    fn allow_compactions(&self, _allowed: bool) -> Result<(), StoreError> {
        Ok(())
    }
}
