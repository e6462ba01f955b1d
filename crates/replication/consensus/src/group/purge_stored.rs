use squorum_store::Store;
use squorum_types::GroupId;

use crate::entry_log::{EntryLog, from_log};
use crate::error::StartError;
use crate::rows::StoredState;

/// Number of applied entries to keep in the log. They allow a member to catch up if it missed the
/// last few entries before the whole cluster stopped.
const RETAINED_ENTRIES: u64 = 16;

/// Frees log space by purging entries whose effects are already in the state store. This includes
/// the entries that are normally retained for slow followers.
///
/// A node calls this when it starts on a full disk, because it needs free space to apply the
/// remaining entries. The group must not be running yet. The store must be freshly opened, which
/// guarantees that all of its contents are on disk.
pub fn purge_stored<S: Store>(
    group: GroupId,
    log: &dyn EntryLog,
    store: &S,
) -> Result<(), StartError> {
    let applied = StoredState::read(store, group)?.applied.log_id;
    // The state can only be ahead of the log if a snapshot was just installed. Leave that case to
    // `Group::start`.
    let last = log.state(group).last.map(from_log);
    let Some(applied) = applied.filter(|applied| last >= Some(*applied)) else {
        return Ok(());
    };
    let Some(upto) = applied.index().checked_sub(RETAINED_ENTRIES) else {
        return Ok(());
    };
    let failed = |error: squorum_log::LogError| StartError::Raft {
        group,
        reason: error.to_string(),
    };
    // Read the entry to get the term of its log ID. The read returns nothing if the entry has
    // already been purged.
    let entries = log.read(group, upto..upto + 1, 1).map_err(failed)?;
    match entries.first() {
        Some(entry) => log.purge(group, entry.id).map_err(failed),
        None => Ok(()),
    }
}
