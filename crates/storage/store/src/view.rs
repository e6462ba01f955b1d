use std::ops::Range;

use bytes::Bytes;

use crate::{Change, Key, StoreError, Write};

/// A key and its value, borrowed from a cursor.
pub type Row<'a> = (&'a [u8], &'a [u8]);

/// Read access to an ordered map.
pub trait View {
    type Cursor<'a>: Cursor
    where
        Self: 'a;

    fn get(&self, key: &[u8]) -> Result<Option<Bytes>, StoreError>;

    /// Returns a cursor over the rows in `range`, in key order. The cursor is empty if the start of
    /// the range is not less than its end.
    ///
    /// The cursor sees the view as it was when `scan` was called.
    ///
    /// Start the range as close as possible to the first row that you need, because the scan has to
    /// skip deleted rows one at a time.
    fn scan(&self, range: Range<&[u8]>) -> Result<Self::Cursor<'_>, StoreError>;

    /// Like [`scan`](Self::scan), but the values of the rows are unspecified. This avoids reading
    /// message bodies from disk.
    fn scan_keys(&self, range: Range<&[u8]>) -> Result<Self::Cursor<'_>, StoreError> {
        self.scan(range)
    }

    /// Looks up a row in the in-memory write buffers only. Returns `Some(None)` if the row is known
    /// not to exist, and `None` if a full [`get`](Self::get) is required.
    fn get_buffered(&self, _key: &[u8]) -> Option<Option<Bytes>> {
        None
    }

    fn contains(&self, key: &[u8]) -> Result<bool, StoreError> {
        Ok(self.get(key)?.is_some())
    }
}

/// A lending iterator over rows in key order. Each row is only valid until the cursor is advanced.
///
/// Most callers should use [`next`](Self::next). It is split into [`advance`](Self::advance) and
/// [`row`](Self::row) so that cursors can be merged without copying rows.
pub trait Cursor {
    /// Moves to the next row, or to the first row on the first call. Returns `false` once the
    /// cursor is exhausted, and on every call after that.
    fn advance(&mut self) -> Result<bool, StoreError>;

    /// Returns the current row, or `None` if the cursor has not been [advanced](Self::advance) yet
    /// or is exhausted.
    fn row(&self) -> Option<Row<'_>>;

    /// Returns the value of the current [`row`](Self::row) as [`Bytes`]. Implementations avoid a
    /// copy if the value is already in a shared buffer.
    fn value_bytes(&self) -> Option<Bytes> {
        self.row().map(|(_, value)| Bytes::copy_from_slice(value))
    }

    #[allow(
        clippy::should_implement_trait,
        reason = "a lending iterator cannot implement Iterator"
    )]
    fn next(&mut self) -> Result<Option<Row<'_>>, StoreError> {
        self.advance()?;
        Ok(self.row())
    }
}

/// A [`View`] that also accepts writes. Writes are visible to later reads in the same transaction.
pub trait Txn: View {
    fn write(&mut self, write: Write);

    /// Writes a row that contains a copied message body, which is a [stub](crate::stub) on some
    /// replicas. The digest covers `fields`, which must be the rest of the row, and the row's length.
    fn write_copy(&mut self, write: Write, fields: &[u8]);

    fn put(&mut self, key: &[u8], value: &[u8]) {
        self.put_bytes(key, Bytes::copy_from_slice(value));
    }

    /// Like [`put`](Self::put), but does not copy the value. The store may retain the underlying
    /// buffer for a long time, so prefer `put` for a small slice of a large buffer.
    fn put_bytes(&mut self, key: impl Into<Key>, value: Bytes) {
        self.write(Write::new(key, Change::Put(value)));
    }

    /// Like [`put_bytes`](Self::put_bytes), but for a row that is known not to exist. See
    /// [`Change::Insert`].
    fn insert(&mut self, key: impl Into<Key>, value: Bytes) {
        self.write(Write::new(key, Change::Insert(value)));
    }

    fn delete(&mut self, key: impl Into<Key>) {
        self.write(Write::new(key, Change::Delete));
    }
}
