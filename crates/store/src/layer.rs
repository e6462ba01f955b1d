//! Changes that lie over a view and hide its rows.

use std::cmp::Ordering;
use std::collections::BTreeMap;
use std::collections::btree_map::Entry;
use std::fmt;
use std::ops::{Bound, Deref, Range};

use bytes::Bytes;

use crate::{Change, Cursor, Key, Row, StoreError, Write};

/// What a row takes in the map beside its key and value, about.
const ROW_BYTES: usize = 192;

/// One change for each row: what all writes to it come to.
#[derive(Clone, Default)]
pub struct Layer {
    changes: BTreeMap<Key, Change>,
    bytes: usize,
}

impl Layer {
    pub(crate) fn write(&mut self, Write { key, change }: Write) {
        let row_bytes = ROW_BYTES + key.len();
        self.bytes += change.bytes();
        let mut entry = match self.changes.entry(key) {
            Entry::Occupied(entry) => entry,
            Entry::Vacant(entry) => {
                self.bytes += row_bytes;
                entry.insert(change);
                return;
            }
        };
        // The first change tells whether the view below may have the row.
        let is_new = matches!(entry.get(), Change::Insert(_));
        let before = match change {
            Change::Put(value) | Change::Insert(value) if is_new => {
                entry.insert(Change::Insert(value))
            }
            Change::Put(value) | Change::Insert(value) => entry.insert(Change::Put(value)),
            Change::Delete if is_new => {
                self.bytes -= row_bytes;
                entry.remove()
            }
            Change::Delete => entry.insert(Change::Delete),
        };
        self.bytes -= before.bytes();
    }

    /// `Some(None)` for a row that is deleted, `None` if only the view below can tell.
    pub(crate) fn get(&self, key: &Key) -> Option<Option<Bytes>> {
        Some(self.changes.get(key)?.value().cloned())
    }

    pub(crate) fn len(&self) -> usize {
        self.changes.len()
    }

    /// Its memory, about.
    pub(crate) fn bytes(&self) -> usize {
        self.bytes
    }

    /// The changes from a key on, in key order.
    pub(crate) fn writes_from(&self, start: Bound<&Key>) -> impl Iterator<Item = Write> {
        let changes = self.changes.range((start, Bound::Unbounded));
        changes.map(|(key, change)| Write::new(key.clone(), change.clone()))
    }

    pub(crate) fn into_writes(self) -> impl Iterator<Item = Write> {
        let changes = self.changes.into_iter();
        changes.map(|(key, change)| Write { key, change })
    }
}

impl fmt::Debug for Layer {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(formatter, "Layer({} changes)", self.len())
    }
}

/// Where the current row of a [`LayerCursor`] comes from.
#[derive(Debug)]
enum At {
    Start,
    Base,
    Layer(Key, Bytes),
    End,
}

/// Merges the rows of a base with the changes over it: puts win, deletes hide.
///
/// Unless `at` is `Start`, the base stands on its first row that was not passed yet, or on the
/// current row if `at` is `Base`.
#[derive(Debug)]
pub struct LayerCursor<L, C> {
    base: C,
    /// Side by side: each has higher keys than the one before.
    layers: Vec<L>,
    /// The first change that was not passed yet.
    next: Option<Write>,
    end: Key,
    at: At,
}

impl<L: Deref<Target = Layer>, C> LayerCursor<L, C> {
    /// `base` is a new cursor of the same range.
    pub(crate) fn new(base: C, layers: Vec<L>, range: &Range<&[u8]>) -> Self {
        let mut cursor = LayerCursor {
            base,
            layers,
            next: None,
            end: range.end.into(),
            at: At::Start,
        };
        cursor.seek(Bound::Included(&range.start.into()));
        cursor
    }

    fn seek(&mut self, start: Bound<&Key>) {
        let mut layers = self.layers.iter();
        let first = layers.find_map(|layer| layer.writes_from(start).next());
        self.next = first.filter(|write| write.key < self.end);
    }
}

impl<L: Deref<Target = Layer>, C: Cursor> Cursor for LayerCursor<L, C> {
    fn advance(&mut self) -> Result<bool, StoreError> {
        match self.at {
            At::Start | At::Base => {
                self.base.advance()?;
            }
            At::Layer(..) => {}
            At::End => return Ok(false),
        }
        // Each round that does not return takes one of the changes.
        loop {
            let order = match (self.base.row(), &self.next) {
                (Some((key, _)), Some(write)) => key.cmp(&write.key),
                (Some(_), None) => Ordering::Less,
                (None, _) => Ordering::Greater,
            };
            let Some(Write { key, change }) = self.next.take_if(|_| order.is_ge()) else {
                self.at = if order.is_lt() { At::Base } else { At::End };
                return Ok(order.is_lt());
            };
            if order.is_eq() {
                self.base.advance()?;
            }
            self.seek(Bound::Excluded(&key));
            if let Change::Put(value) | Change::Insert(value) = change {
                self.at = At::Layer(key, value);
                return Ok(true);
            }
        }
    }

    fn row(&self) -> Option<Row<'_>> {
        match &self.at {
            At::Base => self.base.row(),
            At::Layer(key, value) => Some((key, value)),
            At::Start | At::End => None,
        }
    }

    fn value_bytes(&self) -> Option<Bytes> {
        match &self.at {
            At::Base => self.base.value_bytes(),
            At::Layer(_, value) => Some(value.clone()),
            At::Start | At::End => None,
        }
    }
}
