use std::time::Duration;

use openraft::async_runtime::watch::WatchReceiver;

use super::RaftGroup;
use crate::codec::AppliedState;
use crate::error::CheckpointError;
use crate::raft_types::LogId;

/// The applied state of a group at the time [`RaftGroup::begin_checkpoint`] was called.
#[derive(Debug, Clone)]
pub struct CheckpointMark {
    applied: AppliedState,
    purge_override: Option<u64>,
}

impl CheckpointMark {
    /// Returns the index of the last entry covered by the checkpoint, or `None` if no entry has
    /// been applied yet.
    pub fn index(&self) -> Option<u64> {
        self.applied.log_id.map(|id| id.index())
    }

    /// Allows the log to be purged up to `index`, even if that leaves less than the configured
    /// retention.
    ///
    /// This is needed because all groups share the same log segments. Without it, an idle group
    /// could keep a few entries in an old segment indefinitely, which would prevent that segment
    /// and all later ones from being reclaimed.
    pub fn allow_purge_up_to(self, index: Option<u64>) -> CheckpointMark {
        CheckpointMark {
            purge_override: index,
            ..self
        }
    }
}

impl RaftGroup {
    /// Starts a checkpoint by recording the group's current applied state.
    ///
    /// Call this *before* [`flush`](squorum_store::Store::flush). This guarantees that the recorded
    /// state is on disk when the flush returns.
    pub fn begin_checkpoint(&self) -> CheckpointMark {
        CheckpointMark {
            applied: self.inner.published_state.applied(),
            purge_override: None,
        }
    }

    /// Completes a checkpoint. Between [`begin_checkpoint`](Self::begin_checkpoint) and this call,
    /// the caller must flush the store and wait for the flush to finish.
    ///
    /// The state recorded in `mark` becomes the group's Raft snapshot, and the log is purged up to
    /// that point, except for the entries that are retained for followers. This method returns as
    /// soon as openraft has accepted the snapshot. openraft purges the entries later, once it is no
    /// longer sending any of them to a follower.
    pub async fn finish_checkpoint(&self, mark: CheckpointMark) -> Result<(), CheckpointError> {
        let Some(id) = mark.applied.log_id else {
            return Ok(());
        };
        self.inner.log.set_durable(id);
        let mut metrics = self.inner.metrics.clone();
        let reached = |snapshot: Option<LogId>| snapshot >= Some(id);
        // openraft ignores the request if it is busy with another snapshot, so keep retrying until
        // it succeeds or the group stops. The first attempt is normally enough.
        while !reached(metrics.borrow_and_update().snapshot) {
            *self.inner.flushed.lock() = Some(mark.applied.clone());
            let triggered = self.inner.raft.trigger().snapshot().await;
            triggered.map_err(|_| CheckpointError::Stopped)?;
            let accepted = async {
                while !reached(metrics.borrow_and_update().snapshot) {
                    metrics
                        .changed()
                        .await
                        .map_err(|_| CheckpointError::Stopped)?;
                }
                Ok(())
            };
            match tokio::time::timeout(RETRY_AFTER, accepted).await {
                Ok(result) => result?,
                Err(_) => tracing::debug!(
                    group = self.inner.group.0,
                    "timed out requesting a snapshot for a checkpoint; retrying"
                ),
            }
        }
        let Some(upto) = self.purge_upto(id.index(), mark.purge_override) else {
            return Ok(());
        };
        let purged = self.inner.raft.trigger().purge_log(upto).await;
        purged.map_err(|_| CheckpointError::Stopped)
    }

    /// Returns the highest index up to which the log can be purged.
    ///
    /// A follower that still needs purged entries receives a snapshot instead, so an offline
    /// follower cannot make the log grow. While a snapshot is being sent, a bounded number of the
    /// entries after it are retained as well.
    fn purge_upto(&self, durable: u64, purge_override: Option<u64>) -> Option<u64> {
        let kept = self.inner.log_bytes_kept;
        if kept == 0 {
            return Some(durable);
        }
        let appended = &self.inner.log.appended;
        let upto = appended
            .index_before_last(kept)
            .max(purge_override)?
            .min(durable);
        let held_min = kept.saturating_mul(HELD_FACTOR).max(HELD_BYTES_MIN);
        let holds = &self.inner.log.holds;
        let replicas = self.replication();
        holds.advance(|follower| {
            let replica = replicas.iter().find(|it| it.node == follower)?;
            Some(replica.matched_index.unwrap_or(0))
        });
        let held = holds.lowest(held_min, |bytes| appended.index_before_last(bytes));
        Some(held.map_or(upto, |held| held.min(upto)))
    }
}

/// Time to wait for openraft to accept a checkpoint before retrying. The data is already on
/// disk, so this normally takes only a few internal messages.
const RETRY_AFTER: Duration = Duration::from_secs(1);

/// While a follower is receiving a snapshot, we are willing to retain this many times the usual
/// amount of log. The limit rises further for large snapshots.
const HELD_FACTOR: u64 = 16;
/// The amount of log that we are always willing to retain while a follower is receiving a snapshot,
/// even if the normal retention is very small.
const HELD_BYTES_MIN: u64 = 64 << 20;
