//! Pending writes over a base view: what `apply` runs against.
//!
//! One overlay serves one run of entries: their writes gather, reads see them at once, and the
//! whole becomes one [`WriteBatch`]. Between two entries
//! [`take_entry_digest`](Overlay::take_entry_digest) says what the entry before wrote, so that
//! replicas can be compared entry by entry however they grouped the entries into batches.

use std::fmt;
use std::ops::Range;

use bytes::Bytes;

use crate::digest::WriteDigest;
use crate::{Change, Layer, LayerCursor, Store, StoreError, Txn, View, Write, WriteBatch};

/// A transaction over `base`. Nothing reaches the base before a commit.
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

    /// A digest of the writes since the last call (or the start), in the order they were made:
    /// equal on every replica that ran the same entry on the same state. Zero if there were none.
    pub fn take_entry_digest(&mut self) -> u64 {
        self.digest.take()
    }

    /// Number of keys written so far.
    pub fn len(&self) -> usize {
        self.pending.len()
    }

    pub fn is_empty(&self) -> bool {
        self.len() == 0
    }

    /// Returns the view without the pending writes.
    pub fn base(&self) -> &'v V {
        self.base
    }

    /// Returns the last pending write to each key, in key order.
    pub fn writes(&self) -> impl Iterator<Item = Write> {
        self.pending.sorted_writes()
    }

    /// The last write to each key, in key order.
    pub fn into_batch(self) -> WriteBatch {
        let mut batch = WriteBatch::with_capacity(self.pending.len());
        batch.extend(self.pending.sorted_writes());
        batch
    }
}

impl<S: Store> Overlay<'_, S> {
    /// Commits the writes to the base, as one batch.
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

    fn glance(&self, key: &[u8]) -> Option<Option<Bytes>> {
        let pending = self.pending.get(key);
        pending.or_else(|| self.base.glance(key))
    }

    fn scan(&self, range: Range<&[u8]>) -> Result<Self::Cursor<'_>, StoreError> {
        let base: &V = self.base;
        let rows = base.scan(range.clone())?;
        Ok(LayerCursor::new(rows, vec![&self.pending], &range))
    }
}

impl<V: View> Txn for Overlay<'_, V> {
    fn write(&mut self, write: Write) {
        if let Change::Insert(_) = write.change {
            let is_there = || matches!(self.contains(&write.key), Ok(true));
            debug_assert!(!is_there(), "{:?} is inserted twice", write.key);
        }
        match write.change.value() {
            Some(value) => self.digest.put(&write.key, value),
            None => self.digest.delete(&write.key),
        }
        self.pending.write(write);
    }
}
