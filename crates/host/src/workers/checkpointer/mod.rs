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

use squorum_cluster::tasks::{debug_on_error, record_error, warn_on_error};
use squorum_consensus::{CheckpointError, CheckpointMark, RaftGroup};
use squorum_node::disk_budget::{Budget, SpaceLevel};
use squorum_store::{Store, StoreError};
use squorum_types::GroupId;
use tokio::time::Instant;

use self::history::CheckpointHistory;
pub(crate) use self::start::free_space_before_start;
use crate::node::Node;

const POLL_INTERVAL: Duration = Duration::from_millis(250);
/// Interval between checkpoints while disk space is low.
const EARLY_INTERVAL: Duration = Duration::from_secs(1);
/// Interval between searches for files that consist mostly of deleted messages.
const GARBAGE_INTERVAL: Duration = Duration::from_secs(5);
/// A follower that has not responded for this long is considered unreachable.
const UNREACHABLE_AFTER: Duration = Duration::from_secs(1);
const RECLAIM_FAILED: &str = "could not reclaim the disk space of deleted messages";

pub(super) async fn run(node: Arc<Node>) {
    futures::join!(
        checkpoint_repeatedly(&node),
        reclaim_space_repeatedly(&node),
        collect_garbage_repeatedly(&node),
    );
}

async fn checkpoint_repeatedly(node: &Node) {
    let mut last = Instant::now();
    // Start at zero so that anything written to the log before the restart counts towards the
    // next checkpoint. Otherwise, a node that keeps crashing might never reach a checkpoint,
    // and its log would grow without limit.
    let mut written_at_last = 0;
    let mut history = CheckpointHistory::new(node.checkpoint_options.log_bytes_kept);
    let mut lacks_space = false;
    loop {
        tokio::time::sleep(POLL_INTERVAL).await;
        let health = node.log.health();
        let grown = health.written_bytes - written_at_last;
        let is_low_on_space = lacks_space || level(node) > SpaceLevel::Plenty;
        let is_damaged = health.damaged_segments > 0;
        let interval = match is_low_on_space || is_damaged {
            true => node.checkpoint_options.interval.min(EARLY_INTERVAL),
            false => node.checkpoint_options.interval,
        };
        let old = (grown > 0 || lacks_space || is_damaged) && last.elapsed() >= interval;
        if grown < node.checkpoint_options.log_bytes && !old {
            continue;
        }
        written_at_last = health.written_bytes;
        last = Instant::now();
        let checkpoint = checkpoint(node, &mut history, health.written_bytes, is_low_on_space);
        let checkpoint = checkpoint.await;
        match checkpoint.inspect_err(|error| record_error(&"checkpoint failed", error)) {
            Ok(()) => {
                if std::mem::take(&mut lacks_space) {
                    tracing::info!("checkpoints are succeeding again");
                }
                let took = last.elapsed();
                node.metrics.checkpoints.record(took);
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
    node: &Node,
    history: &mut CheckpointHistory<BTreeMap<GroupId, u64>>,
    written_bytes: u64,
    is_low_on_space: bool,
) -> Result<(), CheckpointFailure> {
    let _replicas_stay = node.shards.lock_removals().await;
    let (meta, replicas) = (&node.meta.group, node.shards.replicas());
    let meta_mark = meta.begin_checkpoint();
    let marks = replicas
        .iter()
        .map(|it| (&it.group, it.group.begin_checkpoint()));
    let marks = Vec::from_iter(marks);
    let store = node.store.clone();
    node.apply_on.run(move || store.flush()).await?;
    let indexes = marks.iter().map(|(group, mark)| (group.id(), mark));
    let indexes = indexes.chain([(meta.id(), &meta_mark)]);
    let indexes = indexes.filter_map(|(id, mark)| Some((id, mark.index()?)));
    let indexes = BTreeMap::from_iter(indexes);
    let old = history.record(written_bytes, indexes.clone());
    let old = match node.log.health().damaged_segments {
        0 => old.unwrap_or_default(),
        _ => indexes,
    };
    let purge_index = |group| old.get(&group).copied();
    let mark = with_purge_limit(meta, meta_mark, purge_index(meta.id()), is_low_on_space);
    meta.finish_checkpoint(mark).await?;
    for (group, mark) in marks {
        let mark = with_purge_limit(group, mark, purge_index(group.id()), is_low_on_space);
        group.finish_checkpoint(mark).await?;
    }
    Ok(())
}

/// Reclaims the space of deleted messages as soon as possible whenever disk space is low.
async fn reclaim_space_repeatedly(node: &Node) {
    let mut may_rewrite = None;
    loop {
        tokio::time::sleep(POLL_INTERVAL).await;
        let Some(budget) = budget(node) else {
            continue;
        };
        if Some(budget.allows_auto_compaction) != may_rewrite {
            let allowed = node.store.allow_compactions(budget.allows_auto_compaction);
            if debug_on_error("could not pause or resume compactions", allowed).is_some() {
                may_rewrite = Some(budget.allows_auto_compaction);
            }
        }
        if budget.level == SpaceLevel::Plenty {
            continue;
        }
        let store = node.store.clone();
        let reclaim = move || -> Result<bool, StoreError> {
            let is_full = budget.level == SpaceLevel::Full;
            Ok(store.reclaim(budget.rewrite_bytes)?
                || (is_full && store.reclaim(budget.rewrite_bytes_max)?))
        };
        warn_on_error(RECLAIM_FAILED, node.apply_on.run(reclaim).await);
    }
}

async fn collect_garbage_repeatedly(node: &Node) {
    loop {
        tokio::time::sleep(GARBAGE_INTERVAL).await;
        while level(node) == SpaceLevel::Plenty && collect_garbage(node).await {
            tokio::time::sleep(POLL_INTERVAL).await;
        }
    }
}

/// Returns `true` if there may be more to collect.
async fn collect_garbage(node: &Node) -> bool {
    let store = node.store.clone();
    let collected = node.apply_on.run(move || store.collect_garbage()).await;
    warn_on_error(RECLAIM_FAILED, collected).unwrap_or(false)
}

fn budget(node: &Node) -> Option<Budget> {
    let space = node.log.space()?;
    let mut budget = Budget::new(space, node.store.disk_needs());
    if node.disks.should_shrink() {
        budget.level = budget.level.max(SpaceLevel::Tight);
    }
    Some(budget)
}

fn level(node: &Node) -> SpaceLevel {
    budget(node).map_or(SpaceLevel::Plenty, |budget| budget.level)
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

#[derive(Debug, thiserror::Error)]
enum CheckpointFailure {
    #[error(transparent)]
    Store(#[from] StoreError),
    #[error(transparent)]
    Group(#[from] CheckpointError),
}
