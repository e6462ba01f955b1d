use std::fmt;

use bytes::Bytes;
use squorum_store::Replacement;

use super::chunk::{self, Chunk};
use super::on_disk::BackgroundDrop;
use super::{ChunkSource, SnapshotError, SnapshotHeader};
use crate::raft_types::SnapshotMeta;

/// An open snapshot whose header has been read and whose rows have not been consumed yet.
pub(crate) struct SnapshotData {
    header: SnapshotHeader,
    content: Content,
}

pub(super) enum Content {
    /// The rows are read on demand from a chunk source.
    Chunks {
        header: Bytes,
        source: Box<dyn ChunkSource>,
    },
    /// The rows have been received from a peer and are ready to replace the group's current rows.
    Prepared(BackgroundDrop<Replacement>),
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
            Chunk::Rows(_) | Chunk::End(_) => Err(SnapshotError::Damaged("missing header")),
        }
    }

    pub(super) fn prepared(
        header: SnapshotHeader,
        rows: BackgroundDrop<Replacement>,
    ) -> SnapshotData {
        SnapshotData {
            header,
            content: Content::Prepared(rows),
        }
    }

    /// Returns the last log ID and the membership recorded in the snapshot's header.
    pub(crate) fn meta(&self) -> SnapshotMeta {
        self.header.applied.snapshot_meta()
    }

    /// Converts the snapshot into chunks for sending. Fails if the snapshot was received from a
    /// peer, because its chunks have already been consumed.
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

/// The chunks of an open snapshot. As with [`ChunkSource`], reading a chunk may block.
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
