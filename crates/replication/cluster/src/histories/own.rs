//! Reads this node's side of a history comparison.

use std::collections::BTreeMap;

use squorum_consensus::{CommittedEntry, Comparison, History};
use squorum_log::{Log, LogId};
use squorum_proto::cluster as proto;
use squorum_store::StateStore;
use squorum_types::GroupId;

/// This node's history. The methods may read from disk. They return `None` after a read error,
/// which is detected elsewhere and shuts down the node.
pub(crate) trait OwnHistory: Send + Sync + 'static {
    /// Returns the last committed entry of every group that has one.
    fn committed(&self) -> BTreeMap<GroupId, CommittedEntry>;

    /// Returns `true` if this node has deleted its replica of `group`. This does not read from disk.
    fn is_deleted(&self, group: GroupId) -> bool;

    fn term(&self, group: GroupId) -> Option<u64>;

    fn compare(&self, group: GroupId, entry: CommittedEntry) -> Option<Comparison>;

    /// Looks for a peer's committed entry, and returns the response to that peer.
    fn respond(&self, entry: proto::CommittedEntry) -> Option<proto::GroupComparison>;
}

pub(super) struct StoredHistory {
    log: Log,
    store: StateStore,
    /// The last index of each group when the node started.
    start_indexes: BTreeMap<GroupId, u64>,
}

impl StoredHistory {
    pub(super) fn open(log: &Log, store: &StateStore) -> StoredHistory {
        let last_index = |group| History { group, log, store }.last_index().ok();
        let groups = log.groups().into_iter();
        let start_indexes = groups.filter_map(|group| Some((group, last_index(group)?)));
        StoredHistory {
            log: log.clone(),
            store: store.clone(),
            start_indexes: start_indexes.collect(),
        }
    }

    fn of(&self, group: GroupId) -> History<'_> {
        History {
            group,
            log: &self.log,
            store: &self.store,
        }
    }
}

impl OwnHistory for StoredHistory {
    fn committed(&self) -> BTreeMap<GroupId, CommittedEntry> {
        let groups = self.log.live_groups().into_iter();
        groups
            .filter_map(|group| Some((group, self.of(group).last_committed().ok()??)))
            .collect()
    }

    fn is_deleted(&self, group: GroupId) -> bool {
        self.log.state(group).is_deleted()
    }

    fn term(&self, group: GroupId) -> Option<u64> {
        self.of(group).term().ok()
    }

    fn compare(&self, group: GroupId, entry: CommittedEntry) -> Option<Comparison> {
        self.of(group).compare(entry).ok()
    }

    fn respond(&self, entry: proto::CommittedEntry) -> Option<proto::GroupComparison> {
        let group = GroupId(entry.group);
        let result = match self.compare(group, decode_entry(entry))? {
            Comparison::Present => proto::ComparisonResult::Present,
            Comparison::Absent => proto::ComparisonResult::Absent,
            Comparison::Conflict => proto::ComparisonResult::Conflict,
            Comparison::Purged => proto::ComparisonResult::Purged,
        };
        let committed = self.of(group).last_committed().ok()?;
        Some(proto::GroupComparison {
            group: group.0,
            result: result.into(),
            committed: committed.map(|entry| encode_entry(group, entry)),
            start_index: self.start_indexes.get(&group).copied(),
        })
    }
}

pub(super) fn encode_entry(group: GroupId, entry: CommittedEntry) -> proto::CommittedEntry {
    proto::CommittedEntry {
        group: group.0,
        term: entry.id.term,
        index: entry.id.index,
        checksum: entry.checksum,
    }
}

pub(super) fn decode_entry(entry: proto::CommittedEntry) -> CommittedEntry {
    CommittedEntry {
        id: LogId::new(entry.term, entry.index),
        checksum: entry.checksum,
    }
}

pub(super) fn decode_result(result: proto::ComparisonResult) -> Option<Comparison> {
    match result {
        proto::ComparisonResult::Unspecified => None,
        proto::ComparisonResult::Present => Some(Comparison::Present),
        proto::ComparisonResult::Absent => Some(Comparison::Absent),
        proto::ComparisonResult::Conflict => Some(Comparison::Conflict),
        proto::ComparisonResult::Purged => Some(Comparison::Purged),
    }
}

/// The history of a node that has committed nothing.
#[cfg(test)]
pub(crate) struct EmptyHistory;

#[cfg(test)]
impl OwnHistory for EmptyHistory {
    fn committed(&self) -> BTreeMap<GroupId, CommittedEntry> {
        BTreeMap::new()
    }

    fn is_deleted(&self, _: GroupId) -> bool {
        false
    }

    fn term(&self, _: GroupId) -> Option<u64> {
        None
    }

    fn compare(&self, _: GroupId, _: CommittedEntry) -> Option<Comparison> {
        None
    }

    fn respond(&self, _: proto::CommittedEntry) -> Option<proto::GroupComparison> {
        None
    }
}
