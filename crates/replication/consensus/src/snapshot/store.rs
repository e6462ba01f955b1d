use std::path::PathBuf;
use std::sync::Arc;

use squorum_store::{Replacement, StateStore, Store, StoreError};
use squorum_types::GroupId;

use super::data::Content;
use super::decoder::Rows;
use super::encoder::Encoder;
use super::{ChunkSource, SnapshotData, SnapshotError, SnapshotHeader};
use crate::codec;
use crate::rows::{applied_key, group_key_range, installed_key};
use crate::snapshot_repair::SnapshotRepair;

/// The state store operations needed for a group's snapshots. The trait erases the concrete store
/// type.
pub(crate) trait SnapshotStore: Send + Sync {
    /// Opens a snapshot of the group's current rows.
    fn open(&self) -> Result<Box<dyn ChunkSource>, SnapshotError>;

    /// Prepares `snapshot` to atomically replace all of the group's rows, including its applied
    /// state. This blocks until all chunks have been read, but the group can keep running during
    /// that time.
    fn prepare(
        &self,
        snapshot: SnapshotData,
    ) -> Result<(SnapshotHeader, Replacement), SnapshotError>;

    /// Calls [`Store::flush`], which may block for a long time.
    fn flush(&self) -> Result<(), StoreError>;
}

pub(crate) struct GroupStore {
    pub(crate) store: StateStore,
    pub(crate) group: GroupId,
    /// Directory for temporary files.
    pub(crate) scratch: PathBuf,
    pub(crate) repair: Option<Arc<dyn SnapshotRepair>>,
}

impl SnapshotStore for GroupStore {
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
        let rows = rows.map(|row| match (row?, &self.repair) {
            ((key, value), Some(repair)) => repair.row(&key, value).map(|value| (key, value)),
            (row, None) => Ok(row),
        });
        let mut rows = own.into_iter().map(Ok).chain(rows);
        let range = group_key_range(self.group);
        let replacement = self.store.prepare_range(range, &mut rows, &self.scratch)?;
        Ok((header, replacement))
    }

    fn flush(&self) -> Result<(), StoreError> {
        self.store.flush()
    }
}
