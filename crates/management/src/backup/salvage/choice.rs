//! Chooses the survivor from which a group is taken.

use squorum_consensus::{Comparison, EntryLog, History, applied_in};
use squorum_log::LogId;
use squorum_types::GroupId;

use super::{SalvageError, Survivor};

pub(super) struct Choice {
    /// The position in the list of survivors.
    pub(super) index: usize,
    pub(super) applied: Option<LogId>,
    pub(super) last: LogId,
    /// The positions of all survivors whose replica has not lost entries through a deletion.
    pub(super) current: Vec<usize>,
}

/// Chooses the most recent log among those that have every entry that any survivor has committed.
/// Returns `None` if no survivor has a replica of the group.
pub(super) fn choose<L: EntryLog>(
    survivors: &[Survivor<L>],
    group: GroupId,
) -> Result<Option<Choice>, SalvageError> {
    let mut candidates = Vec::new();
    for (index, survivor) in survivors.iter().enumerate() {
        if is_deleted(survivor, group) {
            continue;
        }
        let is_complete = has_committed_entries(survivor, survivors, group)?;
        let applied = applied_in(&survivor.store, group);
        let applied = applied.map_err(|error| survivor.unreadable(group, &error))?;
        // The state is ahead of the log if the node stopped just after it installed a snapshot.
        let last = survivor.log.state(group).last.max(applied);
        candidates.extend(last.map(|last| (is_complete, last, index, applied)));
    }
    let best = candidates.into_iter().max();
    let current = survivors
        .iter()
        .enumerate()
        .filter(|(_, it)| is_current(it, group));
    Ok(best.map(|(_, last, index, applied)| Choice {
        index,
        applied,
        last,
        current: current.map(|(index, _)| index).collect(),
    }))
}

/// Returns `true` if the node has deleted its replica. Any rows that remain are incomplete.
fn is_deleted<L: EntryLog>(survivor: &Survivor<L>, group: GroupId) -> bool {
    survivor.log.state(group).is_deleted()
}

/// Returns `true` if the node still has every entry of the group that it has ever acknowledged.
fn is_current<L: EntryLog>(survivor: &Survivor<L>, group: GroupId) -> bool {
    let state = survivor.log.state(group);
    let forgotten = state.tombstone.and_then(|tombstone| tombstone.last);
    state.last.is_some() && state.last.map(|it| it.index) >= forgotten.map(|it| it.index)
}

/// Returns `true` if `survivor` has the last committed entry of each of the `others`.
///
/// Fails if their histories contradict each other. Groups from different histories must not be
/// combined, because the same queue ID can stand for different queues in them.
fn has_committed_entries<L: EntryLog>(
    survivor: &Survivor<L>,
    others: &[Survivor<L>],
    group: GroupId,
) -> Result<bool, SalvageError> {
    let mut has_all = true;
    for other in others.iter().filter(|other| !is_deleted(other, group)) {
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

fn history<L: EntryLog>(survivor: &Survivor<L>, group: GroupId) -> History<'_> {
    let Survivor { log, store, .. } = survivor;
    History { group, log, store }
}
