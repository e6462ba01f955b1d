use std::path::PathBuf;

use squorum_store::{Replacement, Store, StoreError};
use squorum_types::GroupId;

use super::data::Content;
use super::decoder::Rows;
use super::encoder::Encoder;
use super::{ChunkSource, SnapshotData, SnapshotError, SnapshotHeader};
use crate::codec;
use crate::rows::{applied_key, group_key_range, installed_key};

/// A group's part of the store as snapshots need it, whatever the store's type.
pub(crate) trait SnapshotStore: Send + Sync {
    /// The group's rows as they are now.
    fn open(&self) -> Result<Box<dyn ChunkSource>, SnapshotError>;

    /// Makes a snapshot ready to take the place of all of the group's rows, the rows that say how far
    /// they go included, in one step. Blocks as long as its chunks come; the group may go on.
    fn prepare(
        &self,
        snapshot: SnapshotData,
    ) -> Result<(SnapshotHeader, Replacement), SnapshotError>;

    /// [`Store::flush`]: blocks, may take long.
    fn flush(&self) -> Result<(), StoreError>;
}

pub(crate) struct GroupStore<S> {
    pub(crate) store: S,
    pub(crate) group: GroupId,
    /// For files under construction.
    pub(crate) scratch: PathBuf,
}

impl<S: Store> SnapshotStore for GroupStore<S> {
    fn open(&self) -> Result<Box<dyn ChunkSource>, SnapshotError> {
        Ok(Box::new(Encoder::new(self.store.snapshot(), self.group)?))
    }

    fn prepare(
        &self,
        snapshot: SnapshotData,
    ) -> Result<(SnapshotHeader, Replacement), SnapshotError> {
        let (header, content) = snapshot.into_content();
        let rows = match content {
            Content::Chunks {
                header: first,
                source,
            } => Rows::new(source, &first),
            Content::Prepared(replacement) => return Ok((header, replacement.into_inner())),
        };
        if header.group != self.group {
            return Err(SnapshotError::WrongGroup {
                found: header.group,
                expected: self.group,
            });
        }
        let applied = codec::encode_applied(&header.applied);
        let own = [
            (applied_key(self.group), applied.clone()),
            (installed_key(self.group), applied),
        ];
        let mut rows = own.into_iter().map(Ok).chain(rows);
        let range = group_key_range(self.group);
        let replacement = self.store.prepare_range(range, &mut rows, &self.scratch)?;
        Ok((header, replacement))
    }

    fn flush(&self) -> Result<(), StoreError> {
        self.store.flush()
    }
}
