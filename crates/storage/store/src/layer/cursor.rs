//! A cursor that merges layers of changes with an underlying cursor.

use std::cmp::Ordering;
use std::ops::{Bound, Deref, Range};

use bytes::Bytes;

use super::Layer;
use crate::{Change, Cursor, Key, Row, StoreError, Write};

/// The source of the current row of a [`LayerCursor`].
#[derive(Debug)]
enum Position {
    Start,
    Base,
    Layer(Key, Bytes),
    End,
}

/// A cursor that applies layered changes to the rows of a base cursor. A put overrides the row in
/// the base, and a delete hides it.
///
/// After the first call to `advance`, the base cursor always points to the next base row that has
/// not been consumed. This is not necessarily our current row, which only comes from the base
/// cursor when `position` is `Base`.
#[derive(Debug)]
pub struct LayerCursor<L, C> {
    base: C,
    /// Layers that cover disjoint key ranges, in ascending key order.
    layers: Vec<L>,
    /// The next change that has not been consumed yet.
    next: Option<Write>,
    end: Key,
    position: Position,
}

impl<L: Deref<Target = Layer>, C> LayerCursor<L, C> {
    /// Creates a cursor over `range`. `base` must be a newly opened cursor over the same range.
    pub(crate) fn new(base: C, layers: Vec<L>, range: &Range<&[u8]>) -> Self {
        let mut cursor = LayerCursor {
            base,
            layers,
            next: None,
            end: range.end.into(),
            position: Position::Start,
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
        match self.position {
            Position::Start | Position::Base => {
                self.base.advance()?;
            }
            Position::Layer(..) => {}
            Position::End => return Ok(false),
        }
        // The loop terminates because each iteration either returns or consumes a change.
        loop {
            let order = match (self.base.row(), &self.next) {
                (Some((key, _)), Some(write)) => key.cmp(&write.key),
                (Some(_), None) => Ordering::Less,
                (None, _) => Ordering::Greater,
            };
            let Some(Write { key, change }) = self.next.take_if(|_| order.is_ge()) else {
                self.position = if order.is_lt() {
                    Position::Base
                } else {
                    Position::End
                };
                return Ok(order.is_lt());
            };
            if order.is_eq() {
                self.base.advance()?;
            }
            self.seek(Bound::Excluded(&key));
            if let Change::Put(value) | Change::Insert(value) = change {
                self.position = Position::Layer(key, value);
                return Ok(true);
            }
        }
    }

    fn row(&self) -> Option<Row<'_>> {
        match &self.position {
            Position::Base => self.base.row(),
            Position::Layer(key, value) => Some((key, value)),
            Position::Start | Position::End => None,
        }
    }

    fn value_bytes(&self) -> Option<Bytes> {
        match &self.position {
            Position::Base => self.base.value_bytes(),
            Position::Layer(_, value) => Some(value.clone()),
            Position::Start | Position::End => None,
        }
    }
}
