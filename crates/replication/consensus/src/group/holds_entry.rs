use squorum_log::LogId;
use squorum_store::Store;
use squorum_types::GroupId;

use crate::entry_log::EntryLog;
use crate::error::StartError;
use crate::rows::StoredState;

/// Whether this node has a committed entry of a group: in its log, or in rows that came after it. A
/// node that once acknowledged the entry has it for ever, unless its disk was replaced by an older
/// copy.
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
    // The rows are read after the log, which gives up entries only once the rows have them. A log that
    // was not told yet of an installed snapshot has other entries in their place.
    let purged = log.state(group).purged.map(|purged| purged.index);
    let installed = StoredState::read(store, group)?.installed.log_id;
    let installed = installed.map(|installed| installed.index());
    Ok(purged.max(installed) >= Some(entry.index))
}
