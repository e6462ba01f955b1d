use std::ops::Range;

use bytes::Bytes;

use crate::{Change, Key, StoreError, Write};

/// A key and its value, lent by a cursor.
pub type Row<'a> = (&'a [u8], &'a [u8]);

/// Reads of an ordered map.
pub trait View {
    type Cursor<'a>: Cursor
    where
        Self: 'a;

    fn get(&self, key: &[u8]) -> Result<Option<Bytes>, StoreError>;

    /// The rows of `range` in key order, none if its start is not below its end. Start exactly at
    /// the first row wanted: a scan over deleted rows is paid for one by one.
    ///
    /// Every cursor sees one state of the view, that of the moment `scan` was called.
    fn scan(&self, range: Range<&[u8]>) -> Result<Self::Cursor<'_>, StoreError>;

    /// What is known of a row without a search: `Some(None)` if it is not there, `None` if only
    /// [`get`](Self::get) can tell.
    fn glance(&self, _key: &[u8]) -> Option<Option<Bytes>> {
        None
    }

    fn contains(&self, key: &[u8]) -> Result<bool, StoreError> {
        Ok(self.get(key)?.is_some())
    }
}

/// Rows in key order. A lending iterator: a row is valid until the next step.
///
/// Callers use [`next`](Self::next); [`advance`](Self::advance) and [`row`](Self::row) are its two
/// halves, so that cursors can be merged without copying rows.
pub trait Cursor {
    /// Steps to the next row (at first: to the first one). False at the end, and ever after.
    fn advance(&mut self) -> Result<bool, StoreError>;

    /// The row that the last [`advance`](Self::advance) stepped to; `None` before the first step
    /// and at the end.
    fn row(&self) -> Option<Row<'_>>;

    /// The value of [`row`](Self::row) as shared bytes: without a copy where the cursor has it so.
    fn value_bytes(&self) -> Option<Bytes> {
        self.row().map(|(_, value)| Bytes::copy_from_slice(value))
    }

    #[allow(
        clippy::should_implement_trait,
        reason = "lends, so it cannot be an Iterator"
    )]
    fn next(&mut self) -> Result<Option<Row<'_>>, StoreError> {
        self.advance()?;
        Ok(self.row())
    }
}

/// A view that also takes writes, which later reads of the same transaction see.
pub trait Txn: View {
    fn write(&mut self, write: Write);

    fn put(&mut self, key: &[u8], value: &[u8]) {
        self.put_bytes(key, Bytes::copy_from_slice(value));
    }

    /// [`put`](Self::put) without a copy of the value. The store may keep its buffer for long: a small
    /// part of a large buffer is better copied.
    fn put_bytes(&mut self, key: impl Into<Key>, value: Bytes) {
        self.write(Write::new(key, Change::Put(value)));
    }

    /// [`put_bytes`](Self::put_bytes) of a row that is certainly not there: see [`Change::Insert`].
    fn insert(&mut self, key: impl Into<Key>, value: Bytes) {
        self.write(Write::new(key, Change::Insert(value)));
    }

    fn delete(&mut self, key: impl Into<Key>) {
        self.write(Write::new(key, Change::Delete));
    }
}
