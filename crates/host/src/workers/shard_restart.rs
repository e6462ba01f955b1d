//! Restarts a shard with this node as its only voter, after `squorum shard recover` has chosen it.
//!
//! The replica is repaired while it is stopped, so the repair needs no log entry. Every later replica
//! is built from a snapshot of the result.

use prost::Message;
use squorum_consensus::ForcedRestart;
use squorum_log::LogId;
use squorum_meta::{ClusterMembership, Meta, RestoreState, read};
use squorum_node::error::NodeError;
use squorum_node::replicas::GroupParts;
use squorum_node::shards::Replica;
use squorum_proto::queue::Entry;
use squorum_queue::backup::{Repair, Summary};
use squorum_queue::{Recovery, Shard};
use squorum_store::{StateStore, Store, StoreError};
use squorum_types::{GroupId, ShardId, Timestamp};

/// Returns the restart that the placement requires of `replica`, unless it has already happened.
pub(super) fn pending_restart(
    membership: &ClusterMembership,
    replica: &Replica,
) -> Option<ForcedRestart> {
    let (group, node) = (replica.group.id(), replica.group.node());
    let placed = membership.placement.group(group)?;
    let (term, index) = placed.restart_position();
    let is_pending =
        placed.restart_node == Some(node) && replica.group.applied_index() < Some(index);
    let position = LogId::new(term, index);
    is_pending.then_some(ForcedRestart {
        group,
        node,
        position,
    })
}

/// Prepares the stopped replica of shard `id` to run alone. The local metadata must be up to date.
///
/// Returns `false` if the replica has missed a restore. The caller must then delete it, and the
/// restart remains pending.
pub(super) async fn restart_alone(
    parts: &GroupParts,
    id: ShardId,
    restart: ForcedRestart,
    wall: Timestamp,
) -> Result<bool, NodeError> {
    restart.enter_term(&parts.log).await?;
    let own = parts.clone();
    let is_done = parts
        .apply_on
        .run(move || replay_and_repair(&own, id, restart, wall));
    let group = GroupId::for_shard(id);
    let is_done = is_done.await?;
    if is_done {
        tracing::warn!(%group, "restarting a shard that lost its majority, with this node as its only voter");
    } else {
        tracing::warn!(%group, "discarding the last replica of a shard, because it has missed a restore");
    }
    Ok(is_done)
}

/// Returns `false` if the replica cannot be used.
fn replay_and_repair(
    parts: &GroupParts,
    id: ShardId,
    restart: ForcedRestart,
    wall: Timestamp,
) -> Result<bool, NodeError> {
    let store = &parts.store;
    let mut shard = Shard::open(store, id, parts.limits.clone())?;
    restart.apply_log(&parts.log, store, |entry, txn| {
        let entry = Entry::decode(entry).map_err(|error| {
            StoreError::Corruption(format!("could not decode a log entry: {error}"))
        })?;
        shard.apply(txn, &entry, false).map(drop)
    })?;
    let restore = RestoreState::read(store)?;
    let cluster = read::cluster(store)?;
    let cluster =
        cluster.ok_or_else(|| StoreError::Corruption("the metadata has no cluster".into()))?;
    let recovery = Recovery {
        wall,
        feature_level: cluster.feature_level.level,
        shard_count: cluster.total_shard_count(),
        last_restore: restore.last_finished,
        is_restore_cancelled: restore.is_cancelled(),
    };
    if shard.has_missed_restore(recovery) {
        return Ok(false);
    }
    // A restore that is in progress replaces all queues anyway.
    let repairs = match restore.is_in_progress() {
        true => Vec::new(),
        false => missed_changes(store, id)?,
    };
    restart.finish(store, |txn| {
        repairs.iter().try_for_each(|it| shard.repair(txn, it))?;
        shard.recover(txn, recovery)
    })?;
    Ok(true)
}

/// Returns the deletions and purges that only the lost replicas had applied. Missed settings need
/// no repair, because a gateway sends them when the shard rejects a request.
fn missed_changes(store: &StateStore, id: ShardId) -> Result<Vec<Repair>, NodeError> {
    let (summary, meta) = (Summary::read(store, id)?, Meta::open(&store.snapshot())?);
    let last_write_ms = summary
        .clock_ms
        .saturating_add_signed(summary.wall_ahead_ms);
    let mut repairs = Vec::new();
    for (&queue, row) in summary.queues.iter().filter(|(_, row)| !row.dropped) {
        let Some(record) = read::queue(store, queue)?.filter(|it| !it.dropping) else {
            repairs.push(Repair::Drop(queue));
            continue;
        };
        // A partition that was added after a purge lacks the purge's ID too, but its messages are
        // newer than the purge and must stay.
        let purged_at_ms = record
            .purged_at
            .0
            .saturating_add_signed(meta.wall_ahead_ms());
        let purge_id = record.purge_id;
        if row.purge_id < purge_id && last_write_ms < purged_at_ms {
            repairs.push(Repair::Purge { queue, purge_id });
        }
    }
    Ok(repairs)
}
