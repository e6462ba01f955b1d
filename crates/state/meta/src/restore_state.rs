use bytes::Bytes;
use squorum_proto::meta as proto;
use squorum_store::{StoreError, Txn, View};

use crate::cluster::{self, ClusterId};
use crate::{keys, rows};

/// The state of the cluster's latest restore from a backup.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct RestoreState {
    /// Restores are numbered from 1. This is 0 if none has been started.
    pub number: u32,
    /// The number of the last restore that finished or was cancelled.
    pub last_finished: u32,
    /// The ID of the backup, or empty if the restore was cancelled.
    pub backup: String,
    /// Number of metadata chunks that have been staged.
    pub chunks: u64,
    pub staged_bytes: u64,
    /// The ID of the cluster that created the restored keys. The KMS has bound them to that ID.
    pub kms_cluster_id: Option<ClusterId>,
}

impl RestoreState {
    pub fn is_in_progress(&self) -> bool {
        self.last_finished < self.number
    }

    pub fn is_cancelled(&self) -> bool {
        self.number > 0 && !self.is_in_progress() && self.backup.is_empty()
    }

    pub fn read<V: View>(view: &V) -> Result<RestoreState, StoreError> {
        let row: Option<proto::RestoreRow> = rows::get(view, &keys::restore())?;
        let row = row.unwrap_or_default();
        let id = Some(&row.kms_cluster_id).filter(|id| !id.is_empty());
        let id = id.map(cluster::decode_cluster_id).transpose();
        Ok(RestoreState {
            number: row.number,
            last_finished: row.last_finished,
            kms_cluster_id: id.map_err(|error| rows::corrupt("restore row", error))?,
            backup: row.backup,
            chunks: row.chunks,
            staged_bytes: row.staged_bytes,
        })
    }

    pub(crate) fn write<T: Txn>(&self, txn: &mut T) {
        let id = self.kms_cluster_id.map(|id| Bytes::copy_from_slice(&id.0));
        let row = proto::RestoreRow {
            number: self.number,
            last_finished: self.last_finished,
            backup: self.backup.clone(),
            chunks: self.chunks,
            staged_bytes: self.staged_bytes,
            kms_cluster_id: id.unwrap_or_default(),
        };
        rows::put(txn, keys::restore(), &row);
    }
}
