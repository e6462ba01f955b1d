use std::ops::Range;

use bytes::Bytes;

use super::part::{BufferedCursor, Part, cursor, part_of, parts_of};
use crate::{StoreError, View};

/// A point-in-time view of a [`Buffered`](super::Buffered) store. The rows that were buffered when
/// the snapshot was taken stay in memory until it is dropped.
#[derive(Debug)]
pub struct BufferedSnapshot<V> {
    pub(super) base: V,
    pub(super) parts: Vec<Part>,
}

impl<V: View> View for BufferedSnapshot<V> {
    type Cursor<'a>
        = BufferedCursor<V::Cursor<'a>>
    where
        V: 'a;

    fn get(&self, key: &[u8]) -> Result<Option<Bytes>, StoreError> {
        let buffered = self.parts[part_of(key)].get(key);
        buffered.map_or_else(|| self.base.get(key), Ok)
    }

    fn scan(&self, range: Range<&[u8]>) -> Result<Self::Cursor<'_>, StoreError> {
        let base = self.base.scan(range.clone())?;
        Ok(cursor(base, &self.parts[parts_of(&range)], &range))
    }
}
