//! On-disk ordered sets that cache their lowest keys in memory.
//!
//! A partition uses ordered sets to track deadlines, returned messages, delays, available groups
//! and expiry times. In each case, only the lowest keys are needed at any moment. An [`Index`]
//! stores every key on disk and caches a window of the lowest keys. Most operations therefore avoid
//! disk reads, and memory use stays bounded.
//!
//! Invariants:
//!
//! 1. The window contains exactly the on-disk keys in the covered range. That range is empty,
//!    extends up to a given key, or includes every key.
//! 2. No key on disk has an order below the floor, which is where scans start. The floor is
//!    persisted in the partition row. It depends only on the operations applied, never on the
//!    contents of the window.

use std::collections::BTreeMap;
use std::ops::Range;

use bytes::Bytes;
use squorum_store::{Cursor, Key, StoreError, Txn, View};

use crate::keys::{GenerationKeys, Table};
use crate::rows::corrupt;

/// A key in an [`Index`]. It consists of a number to sort by, called the *order*, and a suffix that
/// makes the key unique.
pub(crate) trait IndexKey: Copy + Ord {
    /// Returns the lowest possible key whose sort value is `order`.
    fn lowest(order: u64) -> Self;
    fn order(self) -> u64;
    fn append_to(self, prefix: Key) -> Key;
    fn decode(suffix: &[u8]) -> Option<Self>;
}

/// A key that consists of a sort value and a message's sequence number.
impl IndexKey for (u64, u64) {
    fn lowest(order: u64) -> Self {
        (order, 0)
    }

    fn order(self) -> u64 {
        self.0
    }

    fn append_to(self, prefix: Key) -> Key {
        prefix.with(self.0.to_be_bytes()).with(self.1.to_be_bytes())
    }

    fn decode(suffix: &[u8]) -> Option<Self> {
        let (order, seq) = suffix.split_first_chunk::<8>()?;
        Some((
            u64::from_be_bytes(*order),
            u64::from_be_bytes(*seq.first_chunk::<8>()?),
        ))
    }
}

/// A key that consists of an expiry time and a hash.
impl IndexKey for (u64, [u8; 16]) {
    fn lowest(order: u64) -> Self {
        (order, [0; 16])
    }

    fn order(self) -> u64 {
        self.0
    }

    fn append_to(self, prefix: Key) -> Key {
        prefix.with(self.0.to_be_bytes()).with(self.1)
    }

    fn decode(suffix: &[u8]) -> Option<Self> {
        let (order, hash) = suffix.split_first_chunk::<8>()?;
        Some((u64::from_be_bytes(*order), *hash.first_chunk::<16>()?))
    }
}

#[derive(Clone, Copy, Debug)]
enum Covered<K> {
    Nothing,
    Through(K),
    All,
}

/// An ordered set of keys that is stored on disk and belongs to a single partition.
///
/// Scans start at a lower bound called the *floor*. The floor is stored in the partition row, so
/// the caller passes it to the methods that need it.
#[derive(Debug)]
pub(crate) struct Index<K> {
    table: Table,
    /// The range of sort values that this index uses. Two indexes can share a table by using
    /// different ranges.
    orders: Range<u64>,
    window: BTreeMap<K, Bytes>,
    covered: Covered<K>,
    window_entries: usize,
}

impl<K: IndexKey> Index<K> {
    pub(crate) fn new(table: Table, window_entries: usize) -> Index<K> {
        Index::within(table, 0..u64::MAX, window_entries)
    }

    /// Creates an index that only uses the sort values in `orders`. This allows several indexes to
    /// share one table.
    pub(crate) fn within(table: Table, orders: Range<u64>, window_entries: usize) -> Index<K> {
        assert!(
            window_entries >= 2,
            "an index window must hold at least two keys"
        );
        Index {
            table,
            orders,
            window: BTreeMap::new(),
            covered: Covered::Nothing,
            window_entries,
        }
    }

    /// Returns the number of keys cached in memory.
    pub(crate) fn len(&self) -> usize {
        self.window.len()
    }

    pub(crate) fn insert<T: Txn>(
        &mut self,
        txn: &mut T,
        keys: GenerationKeys,
        floor: &mut u64,
        key: K,
        value: Bytes,
    ) {
        *floor = (*floor).min(key.order());
        let covered = match self.covered {
            Covered::All => true,
            Covered::Through(last) => key <= last,
            Covered::Nothing => false,
        };
        let is_new = covered && self.window.insert(key, value.clone()).is_none();
        match is_new {
            true => txn.insert(self.disk_key(keys, key), value),
            false => txn.put_bytes(self.disk_key(keys, key), value),
        }
        if covered {
            self.shrink();
        }
    }

    pub(crate) fn remove<T: Txn>(&mut self, txn: &mut T, keys: GenerationKeys, key: K) {
        txn.delete(self.disk_key(keys, key));
        self.window.remove(&key);
    }

    /// Returns `true` if the index contains `key`.
    pub(crate) fn contains<V: View>(
        &self,
        view: &V,
        keys: GenerationKeys,
        key: K,
    ) -> Result<bool, StoreError> {
        view.contains(&self.disk_key(keys, key))
    }

    /// Returns the lowest key in the index.
    ///
    /// This also moves `floor` up to that key, so that later scans can start there. If the index is
    /// empty, `floor` is set to `u64::MAX`.
    pub(crate) fn first<V: View>(
        &mut self,
        view: &V,
        keys: GenerationKeys,
        floor: &mut u64,
    ) -> Result<Option<(K, Bytes)>, StoreError> {
        self.fill(view, keys, *floor, 1)?;
        let first = self.window.first_key_value();
        *floor = first.map_or(u64::MAX, |(key, _)| key.order());
        Ok(first.map(|(key, value)| (*key, value.clone())))
    }

    /// Returns up to `count` of the lowest keys. Updates the floor in the same way as `first`.
    pub(crate) fn first_many<V: View>(
        &mut self,
        view: &V,
        keys: GenerationKeys,
        floor: &mut u64,
        count: usize,
    ) -> Result<Vec<(K, Bytes)>, StoreError> {
        self.fill(view, keys, *floor, count)?;
        *floor = self
            .window
            .first_key_value()
            .map_or(u64::MAX, |(key, _)| key.order());
        Ok(self
            .window
            .iter()
            .take(count)
            .map(|(key, value)| (*key, value.clone()))
            .collect())
    }

    /// Loads keys from disk until at least `count` keys are cached, or until there are no more keys
    /// to load.
    fn fill<V: View>(
        &mut self,
        view: &V,
        keys: GenerationKeys,
        floor: u64,
        count: usize,
    ) -> Result<(), StoreError> {
        let last = match self.covered {
            Covered::All => return Ok(()),
            Covered::Through(_) if self.window.len() >= count => return Ok(()),
            Covered::Through(last) => Some(last),
            Covered::Nothing => None,
        };
        let floor = K::lowest(floor.max(self.orders.start));
        let start = last.unwrap_or(floor).max(floor);
        let end = match self.orders.end {
            u64::MAX => keys.table(self.table).end,
            end => self.disk_key(keys, K::lowest(end)),
        };
        let mut cursor = view.scan(&self.disk_key(keys, start)..&end)?;
        let wanted = self.window_entries.max(count);
        while let Some((key, value)) = cursor.next()? {
            let suffix = key.get(GenerationKeys::PREFIX_BYTES..);
            let key = suffix
                .and_then(K::decode)
                .ok_or_else(|| corrupt("malformed index key"))?;
            if last == Some(key) {
                continue;
            }
            self.window.insert(key, Bytes::copy_from_slice(value));
            self.covered = Covered::Through(key);
            if self.window.len() >= wanted {
                return Ok(());
            }
        }
        self.covered = Covered::All;
        Ok(())
    }

    /// Evicts the upper half of the cached keys if there are too many of them. The evicted keys
    /// remain on disk.
    fn shrink(&mut self) {
        if self.window.len() <= 2 * self.window_entries {
            return;
        }
        while self.window.len() > self.window_entries {
            self.window.pop_last();
        }
        if let Some((last, _)) = self.window.last_key_value() {
            self.covered = Covered::Through(*last);
        }
    }

    fn disk_key(&self, keys: GenerationKeys, key: K) -> Key {
        key.append_to(keys.start(self.table))
    }
}
