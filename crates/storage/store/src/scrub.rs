//! Reads a store in small steps, in order to find damage before a reader meets it.

use std::ops::Range;

use bytes::Bytes;

use crate::{Cursor, Row, Store, StoreError};

/// The result of one step.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Scrubbed {
    pub bytes: u64,
    /// The key at which the next step starts, or `None` if no more of the range can be read.
    pub next: Option<Bytes>,
    /// Describes damage that a [stub](crate::stub) cannot stand in for.
    pub damage: Option<String>,
    /// Number of damaged bodies that the store still had in memory, and has written again.
    pub rewritten_bodies: u64,
}

/// One pass over a store. It covers at least the rows that were flushed before it was created.
pub trait Scrubber: Send {
    /// Verifies about `bytes_max` bytes from the start of `range`. This method blocks.
    ///
    /// `visit` is called with every row that may hold a stub. The row may be out of date.
    fn step(
        &mut self,
        range: Range<&[u8]>,
        bytes_max: u64,
        visit: &mut dyn FnMut(Row<'_>),
    ) -> Result<Scrubbed, StoreError>;
}

/// The scrubber of a store that has no files to verify.
pub(crate) struct Scan<S> {
    pub(crate) store: S,
    /// Damage to report in the first step.
    pub(crate) damage: Option<String>,
}

impl<S: Store> Scrubber for Scan<S> {
    fn step(
        &mut self,
        range: Range<&[u8]>,
        bytes_max: u64,
        visit: &mut dyn FnMut(Row<'_>),
    ) -> Result<Scrubbed, StoreError> {
        let (mut cursor, mut scrubbed) = (self.store.scan(range)?, Scrubbed::default());
        scrubbed.damage = self.damage.take();
        while let Some((key, value)) = cursor.next()? {
            if scrubbed.bytes >= bytes_max {
                scrubbed.next = Some(Bytes::copy_from_slice(key));
                break;
            }
            scrubbed.bytes += (key.len() + value.len()) as u64;
            visit((key, value));
        }
        Ok(scrubbed)
    }
}
