//! Raft snapshots of a group's state.
//!
//! A snapshot is self-describing. Its log ID and membership are read from the same immutable view
//! of the store as its rows, never from the live state.
//!
//! A snapshot is transferred as a sequence of [`chunk`]s: a header, any number of rows chunks, and
//! an end chunk. Each chunk has a checksum, and the end chunk contains a digest of all preceding
//! chunks.

mod builder;
mod chunk;
mod data;
mod decoder;
mod encoder;
mod error;
mod incoming;
mod on_disk;
mod store;

#[cfg(test)]
mod tests;

pub(crate) use self::builder::SnapshotBuilder;
pub(crate) use self::data::{Chunks, SnapshotData};
pub use self::error::SnapshotError;
pub(crate) use self::incoming::IncomingSnapshot;
pub(crate) use self::store::{GroupStore, SnapshotStore};

use bytes::Bytes;
use squorum_types::GroupId;

use crate::codec::AppliedState;

/// The group and the applied state that a snapshot represents.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct SnapshotHeader {
    pub(crate) group: GroupId,
    pub(crate) applied: AppliedState,
}

/// A source of snapshot chunks, which returns `None` after the last chunk. Reading may block, so it
/// must not be done on an async worker thread.
pub(crate) trait ChunkSource: Send {
    fn next_chunk(&mut self) -> Result<Option<Bytes>, SnapshotError>;
}
