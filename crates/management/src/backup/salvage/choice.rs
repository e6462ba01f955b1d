//! Chooses the survivor from which a group is taken.

use squorum_consensus::{Comparison, EntryLog, History, applied_in};
use squorum_log::LogId;
use squorum_types::GroupId;

use super::{SalvageError, Survivor};

pub(super) struct Choice {
    /// The position in the list of survivors of the one whose rows are used.
    pub(super) index: usize,
    /// The position of the survivor whose log is replayed over those rows.
    pub(super) log_index: usize,
    pub(super) applied: Option<LogId>,
    pub(super) last: LogId,
    /// The positions of all survivors whose acknowledged entries are all included.
    pub(super) current: Vec<usize>,
}

/// Chooses the most recent log among those that have every entry that any survivor has committed.
/// Only the logs of the `damaged` survivors are used. Returns `None` if no other survivor has a
/// replica of the group.
pub(super) fn choose<L: EntryLog>(
    survivors: &[Survivor<L>],
    damaged: &[usize],
    group: GroupId,
) -> Result<Option<Choice>, SalvageError> {
    let is_usable =
        |index: &usize| !damaged.contains(index) && !is_deleted(&survivors[*index], group);
    let usable = (0..survivors.len()).filter(is_usable);
    let mut candidates = Vec::new();
    for index in usable.clone() {
        let (survivor, others) = (&survivors[index], usable.clone().map(|it| &survivors[it]));
        let is_complete = has_committed_entries(survivor, others, group)?;
        let applied = applied_in(&survivor.store, group);
        let applied = applied.map_err(|error| survivor.unreadable(group, &error))?;
        // The state is ahead of the log if the node stopped just after it installed a snapshot.
        let last = survivor.log.state(group).last.max(applied);
        candidates.extend(last.map(|last| (is_complete, last, index, applied)));
    }
    let Some((_, last, index, applied)) = candidates.into_iter().max() else {
        return Ok(None);
    };
    let last_of = |index: &usize| survivors[*index].log.state(group).last;
    let newer = damaged.iter().filter(|it| last_of(it) > Some(last));
    let newer = newer.filter(|it| continues(&survivors[**it].log, group, applied));
    let newest = newer.filter_map(|it| Some((last_of(it)?, *it))).max();
    let (last, log_index) = newest.unwrap_or((last, index));
    let current = (0..survivors.len()).filter(|it| {
        is_current(&survivors[*it], group) && (!damaged.contains(it) || last_of(it) <= Some(last))
    });
    Ok(Some(Choice {
        index,
        log_index,
        applied,
        last,
        current: current.collect(),
    }))
}

/// Returns `true` if `log` has the entries that follow `applied`.
fn continues(log: &impl EntryLog, group: GroupId, applied: Option<LogId>) -> bool {
    let Some(id) = applied.filter(|_| log.state(group).purged != applied) else {
        return log.state(group).purged == applied;
    };
    let entries = log.read(group, id.index..id.index + 1, 0);
    entries.is_ok_and(|entries| entries.first().is_some_and(|entry| entry.id == id))
}

/// Returns `true` if the node has deleted its replica. Any rows that remain are incomplete.
pub(super) fn is_deleted<L: EntryLog>(survivor: &Survivor<L>, group: GroupId) -> bool {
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
fn has_committed_entries<'a, L: EntryLog + 'a>(
    survivor: &Survivor<L>,
    others: impl Iterator<Item = &'a Survivor<L>>,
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

fn history<L: EntryLog>(survivor: &Survivor<L>, group: GroupId) -> History<'_> {
    let Survivor { log, store, .. } = survivor;
    History { group, log, store }
}
