//! Chooses the survivor from which a group is taken.

use squorum_consensus::{Comparison, EntryLog, History, applied_in};
use squorum_log::LogId;
use squorum_store::Store;
use squorum_types::GroupId;

use super::{SalvageError, Survivor};

pub(super) struct Choice {
    /// The position in the list of survivors.
    pub(super) index: usize,
    pub(super) applied: Option<LogId>,
    pub(super) last: LogId,
}

/// Chooses the most recent log among those that have every entry that any survivor has committed.
pub(super) fn choose<S: Store, L: EntryLog>(
    survivors: &[Survivor<S, L>],
    group: GroupId,
) -> Result<Choice, SalvageError> {
    let mut candidates = Vec::new();
    for (index, survivor) in survivors.iter().enumerate() {
        let is_complete = has_committed_entries(survivor, survivors, group)?;
        let applied = applied_in(&survivor.store, group);
        let applied = applied.map_err(|error| survivor.unreadable(group, &error))?;
        // The state is ahead of the log if the node stopped just after it installed a snapshot.
        let last = survivor.log.state(group).last.max(applied);
        candidates.extend(last.map(|last| (is_complete, last, index, applied)));
    }
    let best = candidates.into_iter().max();
    let (_, last, index, applied) = best.ok_or(SalvageError::MissingGroup(group))?;
    Ok(Choice {
        index,
        applied,
        last,
    })
}

/// Returns `true` if `survivor` has the last committed entry of each of the `others`.
///
/// Fails if their histories contradict each other. Groups from different histories must not be
/// combined, because the same queue ID can stand for different queues in them.
fn has_committed_entries<S: Store, L: EntryLog>(
    survivor: &Survivor<S, L>,
    others: &[Survivor<S, L>],
    group: GroupId,
) -> Result<bool, SalvageError> {
    let mut has_all = true;
    for other in others {
        let committed = history(other, group).last_committed();
        let Some(entry) = committed.map_err(|error| other.unreadable(group, &error))? else {
            continue;
        };
        let comparison = history(survivor, group).compare(entry);
        match comparison.map_err(|error| survivor.unreadable(group, &error))? {
            Comparison::Present | Comparison::Purged => {}
            Comparison::Absent => has_all = false,
            Comparison::Conflict => {
                let (one, other) = (survivor.name.clone(), other.name.clone());
                return Err(SalvageError::DifferentHistories(one, other, group));
            }
        }
    }
    Ok(has_all)
}

fn history<S, L: EntryLog>(survivor: &Survivor<S, L>, group: GroupId) -> History<'_, S> {
    let Survivor { log, store, .. } = survivor;
    History { group, log, store }
}
