//! The changes that a layer holds for one table.
//!
//! Almost all accesses are point lookups, for which a hash map is several times faster than a tree.
//! A sorted index of the keys is therefore only built when the table is first scanned, and is kept
//! up to date from then on.

use std::collections::hash_map::Entry;
use std::collections::{BTreeSet, HashMap};
use std::ops::Bound;
use std::sync::OnceLock;

use foldhash::fast::RandomState;

use super::Size;
use crate::{Change, Key, Write};

/// Approximate memory overhead of a row in the map, in addition to its key and value.
const ROW_BYTES: usize = 192;

#[derive(Clone, Default)]
pub(super) struct Table {
    changes: HashMap<Key, Change, RandomState>,
    /// The keys of `changes` in sorted order, built lazily by the first scan.
    order: OnceLock<BTreeSet<Key>>,
}

impl Table {
    pub(super) fn with_capacity(rows: usize) -> Table {
        Table {
            changes: HashMap::with_capacity_and_hasher(rows, RandomState::default()),
            order: OnceLock::new(),
        }
    }

    pub(super) fn write(&mut self, Write { key, change }: Write, size: &mut Size) {
        let row_bytes = ROW_BYTES + key.len();
        size.bytes += change.bytes();
        let mut entry = match self.changes.entry(key) {
            Entry::Occupied(entry) => entry,
            Entry::Vacant(entry) => {
                (size.rows, size.bytes) = (size.rows + 1, size.bytes + row_bytes);
                if let Some(order) = self.order.get_mut() {
                    order.insert(entry.key().clone());
                }
                entry.insert(change);
                return;
            }
        };
        // If the existing change is an insert, the row does not exist in the underlying view.
        let is_new = matches!(entry.get(), Change::Insert(_));
        let before = match change {
            Change::Put(value) | Change::Insert(value) if is_new => {
                entry.insert(Change::Insert(value))
            }
            Change::Put(value) | Change::Insert(value) => entry.insert(Change::Put(value)),
            Change::Delete if is_new => {
                (size.rows, size.bytes) = (size.rows - 1, size.bytes - row_bytes);
                if let Some(order) = self.order.get_mut() {
                    order.remove(entry.key());
                }
                entry.remove()
            }
            Change::Delete => entry.insert(Change::Delete),
        };
        size.bytes -= before.bytes();
    }

    #[inline]
    pub(super) fn get(&self, key: &[u8]) -> Option<&Change> {
        self.changes.get(key)
    }

    /// Returns the first change in key order, starting from the given lower bound.
    pub(super) fn first(&self, start: Bound<&Key>) -> Option<Write> {
        let keys = || self.changes.keys().cloned().collect();
        let mut later = self
            .order
            .get_or_init(keys)
            .range::<Key, _>((start, Bound::Unbounded));
        let key = later.next()?;
        Some(Write::new(key.clone(), self.changes[key].clone()))
    }

    pub(super) fn sorted_writes(&self) -> impl Iterator<Item = Write> {
        let mut changes = Vec::from_iter(&self.changes);
        changes.sort_unstable_by_key(|(key, _)| *key);
        let changes = changes.into_iter();
        changes.map(|(key, change)| Write::new(key.clone(), change.clone()))
    }

    pub(super) fn into_writes(self) -> impl Iterator<Item = Write> {
        let changes = self.changes.into_iter();
        changes.map(|(key, change)| Write { key, change })
    }
}
