//! Deletes a group's replica from a node, so that it can later be created again.
//!
//! Invariants:
//!
//! 1. The tombstone is durable before any row is deleted. A replica therefore never has a log
//!    without the rows that belong to it.
//! 2. A replica is marked as recreated only when all of its old rows are gone, and before it
//!    writes a new one. The rows of a replica that is marked as deleted are therefore always stale.
//! 3. The vote is never deleted, and neither position in a tombstone ever decreases.

use std::path::Path;

use squorum_log::{Log, LogError, Tombstone};
use squorum_store::{Cursor, Store, StoreError, View};
use squorum_types::GroupId;

use crate::entry_log::{EntryLog, durably};
use crate::error::{DeleteError, StartError};
use crate::options::ApplyOn;
use crate::rows::group_key_range;
use crate::stored::applied_in;

/// Deletes this node's replica of `group`, which must not be running.
///
/// `settled_index` is a committed index at which this node was not in the group's configuration. A
/// later replica takes no part in elections until it has applied that index, because it lacks the
/// entries that this replica has acknowledged.
///
/// The call may be repeated. After a crash, [`finish_deletions`] completes it.
pub async fn delete_replica<S: Store>(
    log: &dyn EntryLog,
    store: &S,
    group: GroupId,
    settled_index: u64,
    scratch: &Path,
    apply_on: ApplyOn,
) -> Result<(), DeleteError> {
    let state = log.state(group);
    let earlier = state.tombstone.unwrap_or_default();
    let ends = [state.last, applied_in(store, group)?, earlier.last];
    let tombstone = Tombstone {
        settled_index: settled_index.max(earlier.settled_index),
        last: ends.into_iter().flatten().max_by_key(|id| id.index),
        is_recreated: false,
    };
    forget(log, group, tombstone, apply_on).await?;
    let (store, scratch) = (store.clone(), scratch.to_owned());
    Ok(apply_on
        .run(move || delete_rows(&store, group, &scratch))
        .await?)
}

/// Deletes the rows that an interrupted [`delete_replica`] has left behind.
///
/// A node calls this when it starts, before it reads the rows of any shard. The function blocks.
pub fn finish_deletions<S: Store>(log: &Log, store: &S, scratch: &Path) -> Result<(), StoreError> {
    for group in log.groups() {
        if log.state(group).is_deleted() && has_rows(store, group)? {
            delete_rows(store, group, scratch)?;
        }
    }
    Ok(())
}

/// Marks a deleted replica as recreated. Does nothing for any other replica.
pub(crate) async fn recreate<S: Store>(
    log: &dyn EntryLog,
    store: &S,
    group: GroupId,
    apply_on: ApplyOn,
) -> Result<(), StartError> {
    let Some(mut tombstone) = log.state(group).tombstone.filter(|it| !it.is_recreated) else {
        return Ok(());
    };
    if has_rows(store, group)? {
        return Err(StartError::DeletionUnfinished { group });
    }
    tombstone.is_recreated = true;
    let result = forget(log, group, tombstone, apply_on).await;
    result.map_err(|error| StartError::Raft {
        group,
        reason: error.to_string(),
    })
}

async fn forget(
    log: &dyn EntryLog,
    group: GroupId,
    tombstone: Tombstone,
    apply_on: ApplyOn,
) -> Result<(), LogError> {
    durably(|done| apply_on.run_in_place(|| log.forget(group, tombstone, done))).await
}

fn has_rows<V: View>(view: &V, group: GroupId) -> Result<bool, StoreError> {
    let range = group_key_range(group);
    Ok(view
        .scan(&range.start[..]..&range.end[..])?
        .next()?
        .is_some())
}

fn delete_rows<S: Store>(store: &S, group: GroupId, scratch: &Path) -> Result<(), StoreError> {
    store.replace_range(group_key_range(group), &mut std::iter::empty(), scratch)?;
    store.reclaim_range(group_key_range(group));
    Ok(())
}
