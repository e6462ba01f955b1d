use squorum_log::LogId;
use squorum_store::Store;
use squorum_types::GroupId;

use crate::entry_log::EntryLog;
use crate::error::StartError;
use crate::rows::StoredState;

/// Returns `true` if this node has the given committed entry, either in its log or as part of its
/// applied state. An entry of a replica that the node has deleted counts too.
///
/// A node never loses a committed entry that it has acknowledged, unless its disk is replaced with
/// an older copy.
pub fn holds_entry<S: Store>(
    group: GroupId,
    entry: LogId,
    log: &dyn EntryLog,
    store: &S,
) -> Result<bool, StartError> {
    let range = entry.index..entry.index + 1;
    let found = log.read(group, range, 1);
    let found = found.map_err(|error| StartError::Raft {
        group,
        reason: error.to_string(),
    })?;
    if found.first().is_some_and(|found| found.id == entry) {
        return Ok(true);
    }
    // The entry is not in the log, so check whether it has been applied to the state. The order of
    // the two checks matters. An entry is only purged after it has been applied, so if it was
    // purged just before we read the log, we will find it here. An entry that is covered by the
    // installed snapshot counts too, because the log may still contain conflicting entries right
    // after a snapshot is installed.
    let purged = log.state(group).purged.map(|purged| purged.index);
    let installed = StoredState::read(store, group)?.installed.log_id;
    let installed = installed.map(|installed| installed.index());
    // Read the tombstone last, because it is written before the entries and rows are deleted.
    let deleted = log.state(group).tombstone.and_then(|it| it.last);
    let deleted = deleted.map(|last| last.index);
    Ok(purged.max(installed).max(deleted) >= Some(entry.index))
}
