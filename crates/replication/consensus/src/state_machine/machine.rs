use std::fmt;
use std::io;
use std::sync::Arc;

use futures::{Stream, StreamExt};
use openraft::storage::{EntryResponder, RaftStateMachine, Snapshot};
use openraft::type_config::alias::SnapshotOf;
use parking_lot::Mutex;
use tokio::sync::oneshot;

use super::{Committed, Job, Jobs, PublishedState};
use crate::codec::AppliedState;
use crate::entry_log::{LogReader, READ_BYTES_MAX};
use crate::raft_types::{LogId, SnapshotMeta, StoredMembership, TypeConfig, command_bytes};
use crate::snapshot::{SnapshotBuilder, SnapshotData, SnapshotStore};

/// Maximum number of entries that are applied in one batch, and therefore in one store commit.
const BATCH_ENTRIES_MAX: usize = 1024;

/// A checkpoint that has been flushed to disk and is waiting for openraft to pick it up as a
/// snapshot.
pub(crate) type Flushed = Arc<Mutex<Option<AppliedState>>>;

/// Implements openraft's `RaftStateMachine` for one group.
///
/// Invariants:
/// 1. A batch is applied only after the local log has been synced up to the batch's last entry.
/// 2. `current`, the snapshot that limits how far openraft purges the log, is never ahead of the
///    flushed state. This holds because a checkpoint takes its mark before it starts the flush.
pub(crate) struct StateMachine {
    pub(crate) jobs: Jobs,
    pub(crate) published_state: Arc<PublishedState>,
    pub(crate) log: LogReader,
    pub(crate) store: Arc<dyn SnapshotStore>,
    pub(crate) flushed: Flushed,
    pub(crate) current: Arc<Mutex<Option<AppliedState>>>,
}

impl StateMachine {
    /// Applies a batch of committed entries once they have been synced to the local log.
    async fn apply_batch(&self, batch: Vec<Committed>) -> io::Result<()> {
        let Some((last, _)) = batch.last() else {
            return Ok(());
        };
        self.log.view.progress.synced(last.log_id.index()).await?;
        let (done, result) = oneshot::channel();
        self.jobs.submit(Job::Apply { batch, done });
        result
            .await
            .map_err(|_| stopped())?
            .map_err(io::Error::other)
    }
}

impl fmt::Debug for StateMachine {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("StateMachine")
            .field("applied", &self.published_state.index())
            .finish_non_exhaustive()
    }
}

impl RaftStateMachine<TypeConfig> for StateMachine {
    type SnapshotData = SnapshotData;
    type SnapshotBuilder = SnapshotBuilder;

    async fn applied_state(&mut self) -> io::Result<(Option<LogId>, StoredMembership)> {
        let applied = self.published_state.applied();
        Ok((applied.log_id, applied.membership))
    }

    async fn apply<Strm>(&mut self, mut entries: Strm) -> io::Result<()>
    where
        Strm: Stream<Item = io::Result<EntryResponder<TypeConfig>>> + Unpin + Send,
    {
        let mut batch: Vec<Committed> = Vec::new();
        let mut bytes = 0;
        let mut ahead = Vec::new().into_iter();
        while let Some(committed) = entries.next().await {
            let mut committed = committed?;
            self.log.load(&mut committed.0, &mut ahead)?;
            bytes += command_bytes(&committed.0);
            batch.push(committed);
            if batch.len() >= BATCH_ENTRIES_MAX || bytes >= READ_BYTES_MAX {
                self.apply_batch(std::mem::take(&mut batch)).await?;
                bytes = 0;
            }
        }
        self.apply_batch(batch).await
    }

    async fn get_snapshot_builder(&mut self) -> SnapshotBuilder {
        SnapshotBuilder {
            // Read the applied state before the builder flushes, so that the flush covers it.
            applied: self.published_state.applied(),
            flushed: self.flushed.lock().take(),
            apply_on: self.log.apply_on,
            log: Arc::clone(&self.log.view),
            store: Arc::clone(&self.store),
            current: Arc::clone(&self.current),
        }
    }

    async fn install_snapshot(
        &mut self,
        meta: &SnapshotMeta,
        snapshot: SnapshotData,
    ) -> io::Result<()> {
        if snapshot.meta() != *meta {
            return Err(io::Error::other(
                "the snapshot's contents do not match its metadata",
            ));
        }
        let (done, result) = oneshot::channel();
        self.jobs.submit(Job::Install { snapshot, done });
        result
            .await
            .map_err(|_| stopped())?
            .map_err(io::Error::other)?;
        let applied = AppliedState {
            log_id: meta.last_log_id,
            membership: meta.last_membership.clone(),
        };
        if let Some(id) = applied.log_id {
            self.log.view.set_durable(id);
        }
        *self.flushed.lock() = None;
        *self.current.lock() = Some(applied);
        Ok(())
    }

    async fn get_current_snapshot(
        &mut self,
    ) -> io::Result<Option<SnapshotOf<TypeConfig, SnapshotData>>> {
        let Some(current) = self.current.lock().clone() else {
            return Ok(None);
        };
        let snapshot = SnapshotData::new(self.store.open()?)?;
        Ok(Some(Snapshot {
            meta: current.snapshot_meta(),
            snapshot,
        }))
    }
}

fn stopped() -> io::Error {
    io::Error::other("the apply thread has stopped")
}
