//! An in-memory set of changes that take precedence over the rows of an underlying view.

mod cursor;
mod table;

use std::fmt;
use std::ops::Bound;

use bytes::Bytes;

pub use self::cursor::LayerCursor;
use self::table::Table;
use crate::{Key, Write};

/// Length of the key prefix that identifies a table. The prefix consists of a four-byte group ID
/// and a one-byte table ID.
const TABLE_PREFIX_BYTES: usize = 5;
/// Initial capacity of a small layer, which is enough for the rows of a few commands.
const SMALL_ROWS: usize = 28;

/// A set of pending changes, with all writes to the same row merged into one change.
#[derive(Clone, Default)]
pub struct Layer {
    /// The changes to each table, sorted by table number.
    tables: Vec<(u64, Table)>,
    /// Whether all rows are kept in a single table, regardless of their prefix.
    is_small: bool,
    size: Size,
}

#[derive(Clone, Copy, Default)]
struct Size {
    rows: usize,
    bytes: usize,
}

impl Layer {
    /// Creates a layer optimized for a few short-lived rows. It uses a single map, because separate
    /// maps for each table would cost more than they save.
    pub(crate) fn small() -> Layer {
        Layer {
            tables: vec![(0, Table::with_capacity(SMALL_ROWS))],
            is_small: true,
            size: Size::default(),
        }
    }

    pub(crate) fn write(&mut self, write: Write) {
        let number = self.table_of(&write.key);
        let position = self.position(number).unwrap_or_else(|position| {
            self.tables.insert(position, (number, Table::default()));
            position
        });
        self.tables[position].1.write(write, &mut self.size);
    }

    /// Looks up `key`. Returns `Some(None)` if this layer deletes the row, and `None` if the layer
    /// does not contain the key.
    pub(crate) fn get(&self, key: &[u8]) -> Option<Option<Bytes>> {
        let (_, table) = &self.tables[self.position(self.table_of(key)).ok()?];
        Some(table.get(key)?.value().cloned())
    }

    pub(crate) fn len(&self) -> usize {
        self.size.rows
    }

    /// Returns the approximate memory use of the layer in bytes.
    pub(crate) fn bytes(&self) -> usize {
        self.size.bytes
    }

    /// Returns the first change in the given key range. The end of the range is exclusive.
    fn first(&self, start: Bound<&Key>, end: &Key) -> Option<Write> {
        let numbers = match start {
            Bound::Included(key) | Bound::Excluded(key) => self.table_of(key)..=self.table_of(end),
            Bound::Unbounded => 0..=self.table_of(end),
        };
        let tables = self.tables.iter();
        let mut tables = tables.filter(|(number, _)| numbers.contains(number));
        let first = tables.find_map(|(_, table)| table.first(start));
        first.filter(|write| write.key < *end)
    }

    /// Returns the changes in key order.
    pub(crate) fn sorted_writes(&self) -> impl Iterator<Item = Write> {
        let tables = self.tables.iter();
        tables.flat_map(|(_, table)| table.sorted_writes())
    }

    /// Returns the changes in an unspecified order, which may differ between processes.
    pub(crate) fn into_writes(self) -> impl Iterator<Item = Write> {
        let tables = self.tables.into_iter();
        tables.flat_map(|(_, table)| table.into_writes())
    }

    /// Returns the table number for `key`. The mapping preserves key order.
    #[inline]
    fn table_of(&self, key: &[u8]) -> u64 {
        let byte = |index| u64::from(key.get(index).copied().unwrap_or(0));
        match self.is_small {
            true => 0,
            false => (0..TABLE_PREFIX_BYTES).fold(0, |number, index| number << 8 | byte(index)),
        }
    }

    #[inline]
    fn position(&self, number: u64) -> Result<usize, usize> {
        self.tables.binary_search_by_key(&number, |table| table.0)
    }
}

impl fmt::Debug for Layer {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(formatter, "Layer({} changes)", self.len())
    }
}
