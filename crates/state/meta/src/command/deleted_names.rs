//! Remembers the names of deleted queues for 60 s.
//!
//! During that time a name cannot be reused, unless the cluster settings allow it. We also keep the
//! deleted queue's record, so that a late retry of `CreateQueue` can detect that it has already
//! taken effect.
//!
//! The names are indexed by deletion time. Every deleted name has exactly one row in this index,
//! and no row is older than `State::deleted_floor`. The sweep that removes expired names starts at
//! `deleted_floor`, so it never scans rows that an earlier sweep has removed.

use squorum_proto::meta as proto;
use squorum_store::{Cursor, StoreError, Txn, View};
use squorum_types::Timestamp;
use squorum_types::limits::QUEUE_DELETED_BLOCK_MS;

use super::context::Context;
use crate::{QueueKey, QueueRecord, keys, rows};

/// Maximum number of expired names to delete while applying a single log entry.
const SWEEP_NAMES_PER_ENTRY: usize = 64;

pub(crate) fn retain<V: View>(
    context: &mut Context<'_, V>,
    record: &QueueRecord,
) -> Result<(), StoreError> {
    let key = QueueKey::from_info(&record.info);
    if let Some(before) = rows::get_deleted_name(&context.txn, &key)? {
        context.txn.delete(keys::deleted_time(before.at, &key));
    }
    let at = context.state.clock;
    let row = proto::DeletedNameRow {
        deleted_at_ms: at.0,
        queue: Some(record.into()),
    };
    rows::put(&mut context.txn, keys::deleted_name(&key), &row);
    context.txn.put(&keys::deleted_time(at, &key), &[]);
    Ok(())
}

/// Returns `true` if a name that was deleted at time `at` cannot be reused yet.
pub(crate) fn is_blocked(clock: Timestamp, at: Timestamp) -> bool {
    clock.ms_since(at) < QUEUE_DELETED_BLOCK_MS
}

/// Deletes expired names, up to a fixed limit per log entry. Sets `background_work` if there are
/// more to delete.
pub(crate) fn sweep<V: View>(context: &mut Context<'_, V>) -> Result<(), StoreError> {
    let state = &mut context.state;
    let Some(due) = state.clock.0.checked_sub(QUEUE_DELETED_BLOCK_MS) else {
        return Ok(());
    };
    let due = Timestamp(due);
    if state.deleted_floor > due {
        return Ok(());
    }
    let range = keys::deleted_times(state.deleted_floor, due);
    let mut expired = Vec::new();
    let mut cursor = context.txn.scan(&range.start..&range.end)?;
    while expired.len() < SWEEP_NAMES_PER_ENTRY
        && let Some((key, _)) = cursor.next()?
    {
        let parsed = keys::parse_deleted_time(key);
        let (at, name) = parsed.ok_or_else(|| rows::corrupt("deleted time", "malformed key"))?;
        expired.push((at, key.to_vec(), name));
    }
    drop(cursor);
    state.deleted_floor = match expired.last() {
        Some(&(at, ..)) if expired.len() == SWEEP_NAMES_PER_ENTRY => at,
        _ => due.plus_ms(1),
    };
    context.applied.background_work = state.deleted_floor <= due;
    for (_, time, name) in expired {
        context.txn.delete(&time);
        context.txn.delete(&name);
    }
    Ok(())
}
