//! The transaction type that state machines use to apply entries.
//!
//! An overlay collects the writes of a batch of entries, makes them visible to its own reads
//! immediately, and commits them as a single [`WriteBatch`].
//!
//! Calling [`take_entry_digest`](Overlay::take_entry_digest) after each entry returns a digest of
//! that entry's writes. This allows replicas to be compared entry by entry, even if they grouped
//! the entries into different batches.

use std::fmt;
use std::ops::Range;

use bytes::Bytes;

use crate::digest::WriteDigest;
use crate::{Change, Layer, LayerCursor, Store, StoreError, Txn, View, Write, WriteBatch};

/// A transaction that buffers writes on top of `base`. The base is not modified until the overlay
/// is committed.
pub struct Overlay<'v, V> {
    base: &'v V,
    pending: Layer,
    digest: WriteDigest,
}

impl<'v, V: View> Overlay<'v, V> {
    pub fn new(base: &'v V) -> Self {
        Self {
            base,
            pending: Layer::small(),
            digest: WriteDigest::default(),
        }
    }

    /// Returns a digest of the writes made since the previous call, or zero if there were none.
    /// Replicas that apply the same entry to the same state compute the same digest.
    pub fn take_entry_digest(&mut self) -> u64 {
        self.digest.take()
    }

    /// Returns the number of keys with a pending write.
    pub fn len(&self) -> usize {
        self.pending.len()
    }

    /// Returns the approximate memory use of the pending writes in bytes.
    pub fn bytes(&self) -> usize {
        self.pending.bytes()
    }

    pub fn is_empty(&self) -> bool {
        self.len() == 0
    }

    /// Returns the underlying view, which does not include the pending writes.
    pub fn base(&self) -> &'v V {
        self.base
    }

    /// Returns the last pending write to each key, in key order.
    pub fn writes(&self) -> impl Iterator<Item = Write> {
        self.pending.sorted_writes()
    }

    /// Converts the overlay into a batch that contains the last write to each key, in key order.
    pub fn into_batch(self) -> WriteBatch {
        let mut batch = WriteBatch::with_capacity(self.pending.len());
        batch.extend(self.pending.sorted_writes());
        batch
    }
}

impl<S: Store> Overlay<'_, S> {
    /// Commits the pending writes to the base store as a single batch.
    pub fn commit(self) -> Result<(), StoreError> {
        let mut batch = WriteBatch::with_capacity(self.pending.len());
        batch.extend(self.pending.into_writes());
        self.base.commit(batch)
    }
}

impl<V> Clone for Overlay<'_, V> {
    fn clone(&self) -> Self {
        Self {
            base: self.base,
            pending: self.pending.clone(),
            digest: self.digest.clone(),
        }
    }
}

impl<V> fmt::Debug for Overlay<'_, V> {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        formatter
            .debug_struct("Overlay")
            .field("pending", &self.pending.len())
            .finish()
    }
}

impl<V: View> View for Overlay<'_, V> {
    type Cursor<'a>
        = LayerCursor<&'a Layer, V::Cursor<'a>>
    where
        Self: 'a;

    fn get(&self, key: &[u8]) -> Result<Option<Bytes>, StoreError> {
        match self.pending.get(key) {
            Some(value) => Ok(value),
            None => self.base.get(key),
        }
    }

    fn get_buffered(&self, key: &[u8]) -> Option<Option<Bytes>> {
        let pending = self.pending.get(key);
        pending.or_else(|| self.base.get_buffered(key))
    }

    fn scan(&self, range: Range<&[u8]>) -> Result<Self::Cursor<'_>, StoreError> {
        let base: &V = self.base;
        let rows = base.scan(range.clone())?;
        Ok(LayerCursor::new(rows, vec![&self.pending], &range))
    }

    fn scan_keys(&self, range: Range<&[u8]>) -> Result<Self::Cursor<'_>, StoreError> {
        let base: &V = self.base;
        let rows = base.scan_keys(range.clone())?;
        Ok(LayerCursor::new(rows, vec![&self.pending], &range))
    }
}

impl<V: View> Txn for Overlay<'_, V> {
    fn write(&mut self, write: Write) {
        if let Change::Insert(_) = write.change {
            let is_there = || matches!(self.contains(&write.key), Ok(true));
            debug_assert!(!is_there(), "inserted key {:?} already exists", write.key);
        }
        match write.change.value() {
            Some(value) => self.digest.put(&write.key, value),
            None => self.digest.delete(&write.key),
        }
        self.pending.write(write);
    }

    fn write_copy(&mut self, write: Write, fields: &[u8]) {
        self.digest.put(&write.key, fields);
        self.digest.length(write.change.bytes());
        self.pending.write(write);
    }
}
