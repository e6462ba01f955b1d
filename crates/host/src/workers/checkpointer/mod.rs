//! Periodically flushes the state store so that the write-ahead log can be truncated.
//!
//! A checkpoint has three steps, which must be performed in this order:
//!
//! 1. Record the applied position of every group.
//! 2. Flush the state store.
//! 3. Report each recorded position as the group's snapshot, and purge the log up to it.
//!
//! A crash between any two steps is harmless. At worst, the log keeps more entries than it needs
//! to.
//!
//! Each group retains some log entries for followers that are slightly behind. However, the groups
//! share the log's segments, and a segment can be removed only when no group needs it. A group that
//! rarely writes could therefore keep old segments on disk indefinitely. To prevent that, the
//! entries before a checkpoint are purged once all groups together have written `log_bytes_kept`
//! bytes since that checkpoint.
//!
//! When disk space is low, checkpoints run more often, and the log retains only the entries that
//! are still being sent to followers. The store also reclaims the space of deleted messages
//! immediately. While one of the log's segments is damaged, the log retains only the entries that a
//! follower needs to catch up after a snapshot.

mod history;
mod start;

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use squorum_cluster::stopped;
use squorum_consensus::{ApplyOn, CheckpointError, CheckpointMark, RaftGroup};
use squorum_log::Log;
use squorum_node::disk_admission::DiskAdmission;
use squorum_node::disk_budget::{Budget, SpaceLevel};
use squorum_node::metrics::NodeMetrics;
use squorum_node::options::CheckpointOptions;
use squorum_node::proposals::MetaHandle;
use squorum_node::shards::Shards;
use squorum_store::{StateStore, Store, StoreError};
use squorum_types::GroupId;
use tokio::sync::watch;
use tokio::time::Instant;

use self::history::CheckpointHistory;
pub(crate) use self::start::free_space_before_start;

const POLL_INTERVAL: Duration = Duration::from_millis(250);
/// Interval between checkpoints while disk space is low.
const EARLY_INTERVAL: Duration = Duration::from_secs(1);
/// Interval between searches for files that consist mostly of deleted messages.
const GARBAGE_INTERVAL: Duration = Duration::from_secs(5);
/// A follower that has not responded for this long is considered unreachable.
const UNREACHABLE_AFTER: Duration = Duration::from_secs(1);

pub(crate) struct Checkpointer {
    pub(crate) options: CheckpointOptions,
    pub(crate) apply_on: ApplyOn,
    pub(crate) store: StateStore,
    pub(crate) log: Log,
    pub(crate) meta: MetaHandle,
    pub(crate) shards: Shards,
    pub(crate) metrics: Arc<NodeMetrics>,
    pub(crate) disks: Arc<DiskAdmission>,
}

impl Checkpointer {
    pub(crate) async fn run(self, mut shutdown: watch::Receiver<bool>) {
        tokio::select! {
            () = self.checkpoint_repeatedly() => {}
            () = self.reclaim_space_repeatedly() => {}
            () = self.collect_garbage_repeatedly() => {}
            () = stopped(&mut shutdown) => {}
        }
    }

    async fn checkpoint_repeatedly(&self) {
        let mut last = Instant::now();
        // Start at zero so that anything written to the log before the restart counts towards the
        // next checkpoint. Otherwise, a node that keeps crashing might never reach a checkpoint,
        // and its log would grow without limit.
        let mut written_at_last = 0;
        let mut history = CheckpointHistory::new(self.options.log_bytes_kept);
        let mut lacks_space = false;
        loop {
            tokio::time::sleep(POLL_INTERVAL).await;
            let health = self.log.health();
            let grown = health.written_bytes - written_at_last;
            let is_low_on_space = lacks_space || self.level() > SpaceLevel::Plenty;
            let is_damaged = health.damaged_segments > 0;
            let interval = match is_low_on_space || is_damaged {
                true => self.options.interval.min(EARLY_INTERVAL),
                false => self.options.interval,
            };
            let old = (grown > 0 || lacks_space || is_damaged) && last.elapsed() >= interval;
            if grown < self.options.log_bytes && !old {
                continue;
            }
            written_at_last = health.written_bytes;
            last = Instant::now();
            let checkpoint = self.checkpoint(&mut history, health.written_bytes, is_low_on_space);
            match checkpoint.await {
                Ok(()) => {
                    if std::mem::take(&mut lacks_space) {
                        tracing::info!("checkpoints are succeeding again");
                    }
                    let took = last.elapsed();
                    self.metrics.checkpoints.record(took);
                    let took_ms = took.as_millis() as u64;
                    tracing::debug!(took_ms, log_bytes = grown, "checkpoint complete");
                }
                Err(CheckpointFailure::Store(error)) if error.is_no_space() => {
                    if !std::mem::replace(&mut lacks_space, true) {
                        tracing::warn!(%error, "could not write a checkpoint because the disk is full; changes \
                             remain in memory and in the write-ahead log");
                    }
                }
                // We only need to log the error here. Raft groups and the log report their own
                // failures as fatal. A state store failure shows up in the health check and stops
                // the process at the next commit.
                Err(error) => tracing::error!(%error, "checkpoint failed"),
            }
        }
    }

    /// Runs one checkpoint. `written_bytes` is the total number of bytes written to the log so far.
    async fn checkpoint(
        &self,
        history: &mut CheckpointHistory<BTreeMap<GroupId, u64>>,
        written_bytes: u64,
        is_low_on_space: bool,
    ) -> Result<(), CheckpointFailure> {
        let _replicas_stay = self.shards.lock_removals().await;
        let (meta, replicas) = (&self.meta.group, self.shards.replicas());
        let meta_mark = meta.begin_checkpoint();
        let marks = replicas
            .iter()
            .map(|it| (&it.group, it.group.begin_checkpoint()));
        let marks = Vec::from_iter(marks);
        let store = self.store.clone();
        self.apply_on.run(move || store.flush()).await?;
        let indexes = marks.iter().map(|(group, mark)| (group.id(), mark));
        let indexes = indexes.chain([(meta.id(), &meta_mark)]);
        let indexes = indexes.filter_map(|(id, mark)| Some((id, mark.index()?)));
        let indexes = BTreeMap::from_iter(indexes);
        let old = history.record(written_bytes, indexes.clone());
        let old = match self.log.health().damaged_segments {
            0 => old.unwrap_or_default(),
            _ => indexes,
        };
        let purge_index = |group| old.get(&group).copied();
        let mark = with_purge_limit(meta, meta_mark, purge_index(meta.id()), is_low_on_space);
        finish(meta, mark).await?;
        for (group, mark) in marks {
            let mark = with_purge_limit(group, mark, purge_index(group.id()), is_low_on_space);
            finish(group, mark).await?;
        }
        Ok(())
    }

    /// Reclaims the space of deleted messages as soon as possible whenever disk space is low.
    async fn reclaim_space_repeatedly(&self) {
        let mut may_rewrite = None;
        loop {
            tokio::time::sleep(POLL_INTERVAL).await;
            let Some(budget) = self.budget() else {
                continue;
            };
            if Some(budget.allows_auto_compaction) != may_rewrite {
                match self.store.allow_compactions(budget.allows_auto_compaction) {
                    Ok(()) => may_rewrite = Some(budget.allows_auto_compaction),
                    Err(error) => tracing::debug!(%error, "could not pause or resume compactions"),
                }
            }
            if budget.level == SpaceLevel::Plenty {
                continue;
            }
            let store = self.store.clone();
            let reclaim = move || -> Result<bool, StoreError> {
                let is_full = budget.level == SpaceLevel::Full;
                Ok(store.reclaim(budget.rewrite_bytes)?
                    || (is_full && store.reclaim(budget.rewrite_bytes_max)?))
            };
            if let Err(error) = self.apply_on.run(reclaim).await {
                tracing::warn!(%error, "could not reclaim the disk space of deleted messages");
            }
        }
    }

    async fn collect_garbage_repeatedly(&self) {
        loop {
            tokio::time::sleep(GARBAGE_INTERVAL).await;
            while self.level() == SpaceLevel::Plenty && self.collect_garbage().await {
                tokio::time::sleep(POLL_INTERVAL).await;
            }
        }
    }

    /// Returns `true` if there may be more to collect.
    async fn collect_garbage(&self) -> bool {
        let store = self.store.clone();
        let collected = self.apply_on.run(move || store.collect_garbage()).await;
        collected.unwrap_or_else(|error| {
            tracing::warn!(%error, "could not reclaim the disk space of deleted messages");
            false
        })
    }

    fn budget(&self) -> Option<Budget> {
        let space = self.log.space()?;
        let mut budget = Budget::new(space, self.store.disk_needs());
        if self.disks.should_shrink() {
            budget.level = budget.level.max(SpaceLevel::Tight);
        }
        Some(budget)
    }

    fn level(&self) -> SpaceLevel {
        self.budget()
            .map_or(SpaceLevel::Plenty, |budget| budget.level)
    }
}

/// Decides up to which index a group's log is purged, overriding the group's normal retention.
///
/// The log is always purged up to `purge_index`. When disk space is low, it is also purged up to
/// the last entry that all reachable followers have received. If we purged any further, a follower
/// would have to catch up from a snapshot, which needs even more space.
fn with_purge_limit(
    group: &RaftGroup,
    mark: CheckpointMark,
    purge_index: Option<u64>,
    is_low_on_space: bool,
) -> CheckpointMark {
    if !is_low_on_space {
        return mark.allow_purge_up_to(purge_index);
    }
    let others = group.replication().into_iter();
    let others = others.filter(|other| {
        other
            .last_ack_age
            .is_some_and(|ago| ago < UNREACHABLE_AFTER)
    });
    let others = others.map(|other| other.matched_index);
    let early = others.chain([mark.index()]).min().flatten();
    mark.allow_purge_up_to(purge_index.max(early))
}

async fn finish(group: &RaftGroup, mark: CheckpointMark) -> Result<(), CheckpointFailure> {
    Ok(group.finish_checkpoint(mark).await?)
}

#[derive(Debug, thiserror::Error)]
enum CheckpointFailure {
    #[error(transparent)]
    Store(#[from] StoreError),
    #[error(transparent)]
    Group(#[from] CheckpointError),
}
