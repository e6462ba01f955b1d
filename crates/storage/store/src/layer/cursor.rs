//! The rows of a view as layers have changed them.

use std::cmp::Ordering;
use std::ops::{Bound, Deref, Range};

use bytes::Bytes;

use super::Layer;
use crate::{Change, Cursor, Key, Row, StoreError, Write};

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
        self.next = layers.find_map(|layer| layer.first(start, &self.end));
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
