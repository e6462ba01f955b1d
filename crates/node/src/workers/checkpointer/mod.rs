//! Flushes the state now and then, so that the log can be purged.
//!
//! The order is what makes it safe: first every group's position is marked, then the store is
//! flushed, then the groups report their marks as their snapshots and purge up to them. A crash
//! between any two steps leaves a log that reaches further back than needed.
//!
//! Each group keeps its share of the log for followers that are a little behind. A segment of the log
//! goes when no group needs it, so those that write little must not keep theirs for ever: what lies
//! before a checkpoint goes once all groups together have written what is kept of the whole log.
//!
//! On a disk with little room checkpoints come early, nothing is kept but what followers are being
//! sent, and the store gives back at once what consumers delete.

mod past;
mod start;

use std::sync::Arc;
use std::time::Duration;

use squorum_cluster::stopped;
use squorum_consensus::{ApplyOn, CheckpointError, CheckpointMark, Group};
use squorum_log::Log;
use squorum_store::{Store, StoreError};
use tokio::sync::watch;
use tokio::time::Instant;

use self::past::PastCheckpoints;
pub(crate) use self::start::make_room;
use crate::disk_admission::DiskAdmission;
use crate::disk_budget::{Budget, Level};
use crate::metrics::NodeMetrics;
use crate::options::CheckpointOptions;
use crate::proposals::{MetaHandle, ShardHandle};

const POLL_INTERVAL: Duration = Duration::from_millis(250);
/// Between two checkpoints while there is little room on the disk.
const EARLY_INTERVAL: Duration = Duration::from_secs(1);
/// A follower that a leader has not heard for so long is away.
const SILENCE_MAX: Duration = Duration::from_secs(1);

pub(crate) struct Checkpointer<S> {
    pub(crate) options: CheckpointOptions,
    pub(crate) apply_on: ApplyOn,
    pub(crate) store: S,
    pub(crate) log: Log,
    pub(crate) meta: MetaHandle<S>,
    pub(crate) shards: Vec<ShardHandle>,
    pub(crate) metrics: Arc<NodeMetrics>,
    pub(crate) disks: Arc<DiskAdmission<S>>,
}

impl<S: Store> Checkpointer<S> {
    pub(crate) async fn run(self, mut shutdown: watch::Receiver<bool>) {
        tokio::select! {
            () = self.checkpoint_repeatedly() => {}
            () = self.make_room_repeatedly() => {}
            () = stopped(&mut shutdown) => {}
        }
    }

    async fn checkpoint_repeatedly(&self) {
        let mut last = Instant::now();
        // The log of before the start counts, so that a crash loop does not grow it.
        let mut written_at_last = 0;
        let mut past = PastCheckpoints::new(self.options.log_bytes_kept);
        let mut lacks_space = false;
        loop {
            tokio::time::sleep(POLL_INTERVAL).await;
            let health = self.log.health();
            let grown = health.written_bytes - written_at_last;
            let is_scarce = lacks_space || self.level() > Level::Plenty;
            let interval = match is_scarce {
                true => self.options.interval.min(EARLY_INTERVAL),
                false => self.options.interval,
            };
            let old = (grown > 0 || lacks_space) && last.elapsed() >= interval;
            if grown < self.options.log_bytes && !old {
                continue;
            }
            written_at_last = health.written_bytes;
            last = Instant::now();
            let checkpoint = self.checkpoint(&mut past, health.written_bytes, is_scarce);
            match checkpoint.await {
                Ok(()) => {
                    if std::mem::take(&mut lacks_space) {
                        tracing::info!("the state can be written to disk again");
                    }
                    let took = last.elapsed();
                    self.metrics.checkpoints.record(took);
                    let took_ms = took.as_millis() as u64;
                    tracing::debug!(took_ms, log_bytes = grown, "checkpoint is done");
                }
                Err(CheckpointFailure::Store(error)) if error.is_no_space() => {
                    if !std::mem::replace(&mut lacks_space, true) {
                        tracing::warn!(%error, "the disk is full: the state stays in memory and in the log");
                    }
                }
                // The groups and the log report their failures themselves, and the process ends. The
                // store's failure shows in the node's health, and ends the process at the next commit.
                Err(error) => tracing::error!(%error, "checkpoint failed"),
            }
        }
    }

    /// `written_bytes` is what was written to the log before.
    async fn checkpoint(
        &self,
        past: &mut PastCheckpoints,
        written_bytes: u64,
        is_scarce: bool,
    ) -> Result<(), CheckpointFailure> {
        let meta_mark = self.meta.group.begin_checkpoint();
        let marks: Vec<_> = self
            .shards
            .iter()
            .map(|s| s.group.begin_checkpoint())
            .collect();
        let store = self.store.clone();
        self.apply_on.run(move || store.flush()).await?;
        let indexes = std::iter::once(&meta_mark).chain(&marks);
        let indexes = indexes.map(CheckpointMark::index).collect();
        let mut given_up = past.note(written_bytes, indexes).into_iter().flatten();
        let mut given_up = || given_up.next().flatten();
        let mark = giving_up(&self.meta.group, meta_mark, given_up(), is_scarce);
        finish(&self.meta.group, mark).await?;
        for (shard, mark) in self.shards.iter().zip(marks) {
            let mark = giving_up(&shard.group, mark, given_up(), is_scarce);
            finish(&shard.group, mark).await?;
        }
        Ok(())
    }

    /// While there is little room the store gives back at once what consumers deleted.
    async fn make_room_repeatedly(&self) {
        let mut may_rewrite = None;
        loop {
            tokio::time::sleep(POLL_INTERVAL).await;
            let Some(budget) = self.budget() else {
                continue;
            };
            if Some(budget.store_may_rewrite) != may_rewrite {
                match self.store.allow_rewrites(budget.store_may_rewrite) {
                    Ok(()) => may_rewrite = Some(budget.store_may_rewrite),
                    Err(error) => tracing::debug!(%error, "the store goes on as before"),
                }
            }
            if budget.level == Level::Plenty {
                continue;
            }
            let store = self.store.clone();
            let reclaim = move || -> Result<bool, StoreError> {
                let is_full = budget.level == Level::Full;
                Ok(store.reclaim(budget.rewrite_bytes)?
                    || (is_full && store.reclaim(budget.rewrite_bytes_max)?))
            };
            if let Err(error) = self.apply_on.run(reclaim).await {
                tracing::warn!(%error, "deleted messages still take their space");
            }
        }
    }

    fn budget(&self) -> Option<Budget> {
        let space = self.log.space()?;
        let mut budget = Budget::new(space, self.store.disk_needs());
        if self.disks.should_shrink() {
            budget.level = budget.level.max(Level::Tight);
        }
        Some(budget)
    }

    fn level(&self) -> Level {
        self.budget().map_or(Level::Plenty, |budget| budget.level)
    }
}

/// The log up to `given_up` goes in any case. With little room, all goes that the followers that are
/// heard have: a snapshot for one that lacks entries would take more.
fn giving_up<O: Send + 'static>(
    group: &Group<O>,
    mark: CheckpointMark,
    given_up: Option<u64>,
    is_scarce: bool,
) -> CheckpointMark {
    if !is_scarce {
        return mark.giving_up(given_up);
    }
    let others = group.replication().into_iter();
    let others = others.filter(|other| other.heard_ago.is_some_and(|ago| ago < SILENCE_MAX));
    let others = others.map(|other| other.matched_index);
    let early = others.chain([mark.index()]).min().flatten();
    mark.giving_up(given_up.max(early))
}

async fn finish<O: Send + 'static>(
    group: &Group<O>,
    mark: CheckpointMark,
) -> Result<(), CheckpointFailure> {
    Ok(group.finish_checkpoint(mark).await?)
}

#[derive(Debug, thiserror::Error)]
enum CheckpointFailure {
    #[error(transparent)]
    Store(#[from] StoreError),
    #[error(transparent)]
    Group(#[from] CheckpointError),
}
