//! Changes that lie over a view and hide its rows.

mod cursor;
mod table;

use std::fmt;
use std::ops::Bound;

use bytes::Bytes;

pub use self::cursor::LayerCursor;
use self::table::Table;
use crate::{Key, Write};

/// A key begins with the four bytes of its group's id and one of its table.
const TABLE_PREFIX_BYTES: usize = 5;
/// Rows that a small layer has room for from the start: those of a few commands.
const SMALL_ROWS: usize = 28;

/// One change for each row: what all writes to it come to.
#[derive(Clone, Default)]
pub struct Layer {
    /// By their numbers, in order.
    tables: Vec<(u64, Table)>,
    /// All rows count as those of one table.
    is_small: bool,
    size: Size,
}

#[derive(Clone, Copy, Default)]
struct Size {
    rows: usize,
    bytes: usize,
}

impl Layer {
    /// For few rows and a short life: a map for each table would cost more than it saves.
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

    /// `Some(None)` for a row that is deleted, `None` if only the view below can tell.
    pub(crate) fn get(&self, key: &[u8]) -> Option<Option<Bytes>> {
        let (_, table) = &self.tables[self.position(self.table_of(key)).ok()?];
        Some(table.get(key)?.value().cloned())
    }

    pub(crate) fn len(&self) -> usize {
        self.size.rows
    }

    /// Its memory, about.
    pub(crate) fn bytes(&self) -> usize {
        self.size.bytes
    }

    /// The change with the lowest key from `start` on and below `end`.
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

    /// The changes in key order.
    pub(crate) fn sorted_writes(&self) -> impl Iterator<Item = Write> {
        let tables = self.tables.iter();
        tables.flat_map(|(_, table)| table.sorted_writes())
    }

    /// The changes in an order that differs between processes.
    pub(crate) fn into_writes(self) -> impl Iterator<Item = Write> {
        let tables = self.tables.into_iter();
        tables.flat_map(|(_, table)| table.into_writes())
    }

    /// A higher key never has a lower number.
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
