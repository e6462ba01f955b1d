//! The data that a backup is created from.

use bytes::Bytes;
use squorum_backup::chunk::{self, Piece};
use squorum_backup::{ChunkReference, Position};
use squorum_store::View;
use squorum_types::{GroupId, Timestamp};

use crate::RepositoryError;

/// Supplies the chunks of all groups as they were at one moment.
pub trait Source {
    /// Fixes the moment. This is called before the other methods, and again to start over.
    fn capture(&mut self) -> Result<Capture, RepositoryError>;

    /// Lists some of a group's chunks, beginning at the key `start`.
    fn list(&mut self, group: GroupId, start: &Bytes) -> Result<ChunkPage, RepositoryError>;

    /// Reads the chunk that begins at the key `start`.
    fn read(&mut self, group: GroupId, start: &Bytes) -> Result<Bytes, RepositoryError>;
}

#[derive(Clone, Debug)]
pub struct Capture {
    pub taken_at: Timestamp,
    pub is_salvaged: bool,
    /// The approximate number of messages, for showing progress.
    pub messages: u64,
    /// The position of the metadata group, followed by those of the shards.
    pub positions: Vec<Position>,
}

#[derive(Clone, Debug, Default)]
pub struct ChunkPage {
    /// Each chunk together with the key at which it begins.
    pub chunks: Vec<(Bytes, ChunkReference)>,
    /// The key at which the next page begins, or `None` if this is the last page.
    pub next: Option<Bytes>,
    /// Whether the chunks lack a message body that a later moment would not lack.
    pub is_outdated: bool,
}

/// A source that reads from state stores in this process.
#[derive(Debug)]
pub struct LocalSource<V> {
    capture: Capture,
    /// The view that holds each group's rows, in the same order as the positions.
    views: Vec<V>,
    /// The chunk that was listed last, which is usually read next.
    last: Option<(GroupId, Piece)>,
}

impl<V: View> LocalSource<V> {
    pub fn new(capture: Capture, views: Vec<V>) -> LocalSource<V> {
        LocalSource {
            capture,
            views,
            last: None,
        }
    }

    fn piece(
        &self,
        group: GroupId,
        start: &[u8],
    ) -> Result<Option<(Piece, Bytes)>, RepositoryError> {
        chunk::read(&self.views[group.0 as usize], group, start).map_err(RepositoryError::other)
    }
}

impl<V: View> Source for LocalSource<V> {
    fn capture(&mut self) -> Result<Capture, RepositoryError> {
        Ok(self.capture.clone())
    }

    fn list(&mut self, group: GroupId, start: &Bytes) -> Result<ChunkPage, RepositoryError> {
        let Some((piece, next)) = self.piece(group, start)? else {
            return Ok(ChunkPage::default());
        };
        let chunks = vec![(piece.start.clone(), piece.reference())];
        self.last = Some((group, piece));
        Ok(ChunkPage {
            chunks,
            next: Some(next),
            is_outdated: false,
        })
    }

    fn read(&mut self, group: GroupId, start: &Bytes) -> Result<Bytes, RepositoryError> {
        let piece = match self
            .last
            .take_if(|(of, piece)| *of == group && piece.start == start)
        {
            Some((_, piece)) => Some(piece),
            None => self.piece(group, start)?.map(|(piece, _)| piece),
        };
        Ok(piece.map(|piece| piece.contents).unwrap_or_default())
    }
}
