use squorum_store::Store;
use squorum_types::GroupId;

use crate::entry_log::{EntryLog, from_log};
use crate::error::StartError;
use crate::rows::StoredState;

/// Entries that stay for a member that missed the last ones before all nodes ended.
const KEPT: u64 = 16;

/// Purges a group's log of what its rows hold, whatever is kept for others otherwise. For a node that
/// starts on a full disk: to apply the rest of the log takes room. The store was opened just now, so its
/// rows are on disk, and the group is not started yet.
pub fn purge_stored<S: Store>(
    group: GroupId,
    log: &dyn EntryLog,
    store: &S,
) -> Result<(), StartError> {
    let applied = StoredState::read(store, group)?.applied.log_id;
    // What lies beyond the log came from a snapshot: starting the group settles that.
    let last = log.state(group).last.map(from_log);
    let Some(applied) = applied.filter(|applied| last >= Some(*applied)) else {
        return Ok(());
    };
    let Some(upto) = applied.index().checked_sub(KEPT) else {
        return Ok(());
    };
    let failed = |error: squorum_log::LogError| StartError::Raft {
        group,
        reason: error.to_string(),
    };
    // Its term is part of the id, and none is there if it was purged before.
    let entries = log.read(group, upto..upto + 1, 1).map_err(failed)?;
    match entries.first() {
        Some(entry) => log.purge(group, entry.id).map_err(failed),
        None => Ok(()),
    }
}
