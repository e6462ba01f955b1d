//! A simple reference model of the log that stores each group's entries in a map.

use std::collections::BTreeMap;

use bytes::Bytes;

use crate::{Entry, GroupId, Log, LogId, Tombstone};

/// A change that corresponds to a single log record.
#[derive(Clone, Debug)]
pub(super) enum Action {
    Append(GroupId, Entry),
    Vote(GroupId, Bytes),
    Committed(GroupId, LogId),
    TruncateAfter(GroupId, Option<LogId>),
    Purge(GroupId, LogId),
    Forget(GroupId, Tombstone),
}

#[derive(Clone, Default, PartialEq, Eq)]
pub(super) struct ModelGroup {
    pub(super) vote: Option<Bytes>,
    pub(super) committed: Option<LogId>,
    pub(super) purged: Option<LogId>,
    pub(super) tombstone: Option<Tombstone>,
    pub(super) entries: BTreeMap<u64, Entry>,
}

impl ModelGroup {
    pub(super) fn last(&self) -> Option<LogId> {
        self.entries
            .values()
            .next_back()
            .map(|entry| entry.id)
            .or(self.purged)
    }
}

impl std::fmt::Debug for ModelGroup {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        let first = self.entries.keys().next();
        write!(f, "vote {:?}, committed {:?}, ", self.vote, self.committed)?;
        write!(f, "tombstone {:?}, ", self.tombstone)?;
        write!(
            f,
            "purged {:?}, entries {first:?}..={:?}",
            self.purged,
            self.last()
        )
    }
}

#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(super) struct Model(pub(super) BTreeMap<GroupId, ModelGroup>);

impl Model {
    pub(super) fn apply(&mut self, action: &Action) {
        match action {
            Action::Append(group, entry) => {
                self.group(*group)
                    .entries
                    .insert(entry.id.index, entry.clone());
            }
            Action::Vote(group, vote) => self.group(*group).vote = Some(vote.clone()),
            Action::Committed(group, id) => self.group(*group).committed = Some(*id),
            Action::TruncateAfter(group, kept) => {
                let kept = kept.map(|kept| kept.index);
                let group = self.group(*group);
                group
                    .entries
                    .retain(|index, _| kept.is_some_and(|kept| *index <= kept));
            }
            Action::Forget(group, tombstone) => {
                let group = self.group(*group);
                (group.committed, group.purged) = (None, None);
                group.entries.clear();
                group.tombstone = Some(*tombstone);
            }
            Action::Purge(group, upto) => {
                let group = self.group(*group);
                if group.purged.is_none_or(|purged| purged.index < upto.index) {
                    group.purged = Some(*upto);
                    group.entries.retain(|index, _| *index > upto.index);
                }
            }
        }
    }

    pub(super) fn get(&self, group: GroupId) -> ModelGroup {
        self.0.get(&group).cloned().unwrap_or_default()
    }

    fn group(&mut self, group: GroupId) -> &mut ModelGroup {
        self.0.entry(group).or_default()
    }

    /// Removes groups that have no state.
    pub(super) fn without_empty_groups(mut self) -> Model {
        self.0.retain(|_, group| *group != ModelGroup::default());
        self
    }

    /// Builds a model from the full contents of `log`, reading at most `max_bytes` at a time.
    pub(super) fn observe(log: &Log, max_bytes: usize) -> Result<Model, String> {
        let mut model = Model::default();
        for group in log.groups() {
            let state = log.state(group);
            let mut entries = BTreeMap::new();
            let mut next = 0;
            loop {
                let read = log.read(group, next..u64::MAX, max_bytes);
                let read = read.map_err(|error| {
                    format!("could not read {group:?} at index {next}: {error}")
                })?;
                let Some(last) = read.last() else { break };
                if next > 0 && read[0].id.index != next {
                    return Err(format!("{group:?} has a gap at index {next}"));
                }
                next = last.id.index + 1;
                entries.extend(read.into_iter().map(|entry| (entry.id.index, entry)));
            }
            let observed = ModelGroup {
                vote: state.vote,
                committed: state.committed,
                purged: state.purged,
                tombstone: state.tombstone,
                entries,
            };
            if observed.last() != state.last {
                return Err(format!(
                    "{group:?}: last is {:?}, read {observed:?}",
                    state.last
                ));
            }
            model.0.insert(group, observed);
        }
        Ok(model.without_empty_groups())
    }
}
