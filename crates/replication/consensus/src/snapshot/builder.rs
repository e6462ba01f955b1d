use std::fmt;
use std::io;
use std::sync::Arc;
use std::time::Duration;

use openraft::storage::{RaftSnapshotBuilder, Snapshot};
use openraft::type_config::alias::SnapshotOf;
use parking_lot::Mutex;

use super::{SnapshotData, SnapshotStore};
use crate::codec::AppliedState;
use crate::entry_log::LogView;
use crate::options::ApplyOn;
use crate::raft_types::TypeConfig;

const SPACE_RETRY_PAUSE: Duration = Duration::from_secs(1);

/// Presents the flushed contents of the state store to openraft as a snapshot. No data is copied,
/// because rows are only read when the snapshot is sent to a peer.
pub(crate) struct SnapshotBuilder {
    /// The applied state at the time the builder was created.
    pub(crate) applied: AppliedState,
    /// A checkpoint that has already been flushed, if there is one.
    pub(crate) flushed: Option<AppliedState>,
    pub(crate) apply_on: ApplyOn,
    pub(crate) log: Arc<LogView>,
    pub(crate) store: Arc<dyn SnapshotStore>,
    pub(crate) current: Arc<Mutex<Option<AppliedState>>>,
}

impl SnapshotBuilder {
    /// Returns a checkpoint that is safely on disk. If no flushed checkpoint was passed to the
    /// builder, this method creates one by flushing the store.
    async fn checkpoint(&mut self) -> io::Result<AppliedState> {
        if let Some(flushed) = self.flushed.take() {
            return Ok(flushed);
        }
        // Returning an error would stop the group, so keep retrying while the disk is full.
        loop {
            let store = Arc::clone(&self.store);
            match self.apply_on.run(move || store.flush()).await {
                Ok(()) => return Ok(self.applied.clone()),
                Err(error) if error.is_no_space() => tokio::time::sleep(SPACE_RETRY_PAUSE).await,
                Err(error) => return Err(io::Error::other(error)),
            }
        }
    }
}

impl fmt::Debug for SnapshotBuilder {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("SnapshotBuilder")
            .field("applied", &self.applied)
            .finish_non_exhaustive()
    }
}

impl RaftSnapshotBuilder<TypeConfig> for SnapshotBuilder {
    type SnapshotData = SnapshotData;

    async fn build_snapshot(&mut self) -> io::Result<SnapshotOf<TypeConfig, SnapshotData>> {
        let checkpoint = self.checkpoint().await?;
        if let Some(id) = checkpoint.log_id {
            self.log.set_durable(id);
        }
        let meta = checkpoint.snapshot_meta();
        let snapshot = SnapshotData::new(self.store.open()?)?;
        let mut current = self.current.lock();
        if current
            .as_ref()
            .is_none_or(|current| current.log_id < checkpoint.log_id)
        {
            *current = Some(checkpoint);
        }
        Ok(Snapshot { meta, snapshot })
    }
}
