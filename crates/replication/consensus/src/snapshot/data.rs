use std::fmt;

use bytes::Bytes;
use squorum_store::Replacement;

use super::chunk::{self, Chunk};
use super::on_disk::OnDisk;
use super::{ChunkSource, SnapshotError, SnapshotHeader};
use crate::raft_types::SnapshotMeta;

/// A snapshot at hand: its header has been read, and the rows are to be had.
pub(crate) struct SnapshotData {
    header: SnapshotHeader,
    content: Content,
}

pub(super) enum Content {
    /// The rows come when they are asked for.
    Chunks {
        header: Bytes,
        source: Box<dyn ChunkSource>,
    },
    /// They came from a peer and only have to take the place of the group's own.
    Prepared(OnDisk<Replacement>),
}

impl SnapshotData {
    pub(crate) fn new(mut source: Box<dyn ChunkSource>) -> Result<SnapshotData, SnapshotError> {
        let first = source.next_chunk()?.ok_or(SnapshotError::Truncated)?;
        match chunk::decode(first.clone())? {
            Chunk::Header(header) => Ok(SnapshotData {
                header,
                content: Content::Chunks {
                    header: first,
                    source,
                },
            }),
            Chunk::Rows(_) | Chunk::End(_) => Err(SnapshotError::Damaged("the header is missing")),
        }
    }

    pub(super) fn prepared(header: SnapshotHeader, rows: OnDisk<Replacement>) -> SnapshotData {
        SnapshotData {
            header,
            content: Content::Prepared(rows),
        }
    }

    /// Where the rows stand, as they say themselves.
    pub(crate) fn meta(&self) -> SnapshotMeta {
        self.header.applied.snapshot_meta()
    }

    /// All chunks, to be sent. A snapshot that came from a peer has none any more.
    pub(crate) fn into_chunks(self) -> Result<Chunks, SnapshotError> {
        match self.content {
            Content::Chunks { header, source } => Ok(Chunks {
                header: Some(header),
                rest: source,
            }),
            Content::Prepared(_) => Err(SnapshotError::Truncated),
        }
    }

    pub(super) fn into_content(self) -> (SnapshotHeader, Content) {
        (self.header, self.content)
    }
}

impl fmt::Debug for SnapshotData {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("SnapshotData")
            .field("header", &self.header)
            .finish_non_exhaustive()
    }
}

/// The chunks of a snapshot at hand. Blocks, as [`ChunkSource`] does.
pub(crate) struct Chunks {
    header: Option<Bytes>,
    rest: Box<dyn ChunkSource>,
}

impl Chunks {
    pub(crate) fn next_chunk(&mut self) -> Result<Option<Bytes>, SnapshotError> {
        match self.header.take() {
            Some(header) => Ok(Some(header)),
            None => self.rest.next_chunk(),
        }
    }
}
