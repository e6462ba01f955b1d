use std::collections::BTreeMap;
use std::sync::Arc;

use parking_lot::Mutex;
use squorum_log::LogId;
use squorum_peer::{Incarnation, Peers};
use squorum_proto::cluster as proto;
use squorum_types::{GroupId, NodeId};
use tokio::sync::watch;

use super::notes::{Note, Notes, encode_entries};
use crate::report::{GroupReport, NodeReport};

/// Tracks which process is running as each of the other members, and which log entries that member
/// has acknowledged. Cheap to clone.
///
/// The admitted incarnations themselves are stored in [`Peers`].
#[derive(Clone)]
pub(super) struct PeerIncarnations {
    peers: Peers,
    /// The last committed entry that each member has acknowledged in each group.
    acknowledged: Arc<Mutex<BTreeMap<NodeId, BTreeMap<GroupId, LogId>>>>,
    admissions: watch::Sender<u64>,
}

impl PeerIncarnations {
    /// Restores the state from `notes`, which were persisted before this node started.
    pub(super) fn new(peers: Peers, notes: Notes) -> PeerIncarnations {
        let acknowledged = notes.into_iter().map(|(node, note)| {
            peers.admit(node, note.incarnation);
            (node, note.acknowledged)
        });
        let acknowledged = Arc::new(Mutex::new(acknowledged.collect()));
        PeerIncarnations {
            peers,
            acknowledged,
            admissions: watch::Sender::default(),
        }
    }

    /// Admits `incarnation` as the member's current process. `is_restored` means that the member
    /// was restored from a backup. In that case, we forget which log entries it had acknowledged,
    /// because it may no longer have them.
    pub(super) fn admit(&self, node: NodeId, incarnation: Incarnation, is_restored: bool) {
        {
            let mut acknowledged = self.acknowledged.lock();
            let acknowledged = acknowledged.entry(node).or_default();
            if is_restored {
                acknowledged.clear();
            }
        }
        self.peers.admit(node, incarnation);
        self.admissions.send_modify(|count| *count += 1);
    }

    /// Returns a receiver that is notified when an incarnation is admitted. Consecutive
    /// notifications may be coalesced.
    pub(super) fn watch_admissions(&self) -> watch::Receiver<u64> {
        self.admissions.subscribe()
    }

    /// Records the applied entries in a member's report. Applied entries are committed, so the
    /// member must never lose them.
    pub(super) fn record_report(&self, report: &NodeReport) {
        // The term is 0 if the replica has applied nothing.
        let groups = report.groups.iter().filter(|group| group.applied_term > 0);
        let applied = |group: &GroupReport| LogId::new(group.applied_term, group.applied_index);
        self.record_entries(
            report.node,
            groups.map(|group| (group.group, applied(group))),
        );
    }

    /// Records that the member has durably stored `entries` and all entries that precede them.
    pub(super) fn record_entries(
        &self,
        node: NodeId,
        entries: impl IntoIterator<Item = (GroupId, LogId)>,
    ) {
        let mut acknowledged = self.acknowledged.lock();
        let acknowledged = acknowledged.entry(node).or_default();
        for (group, entry) in entries {
            let last = acknowledged.entry(group).or_default();
            *last = (*last).max(entry);
        }
    }

    pub(super) fn acknowledged(&self, node: NodeId) -> Vec<proto::EntryId> {
        let acknowledged = self.acknowledged.lock();
        let acknowledged = acknowledged.get(&node);
        acknowledged.map(encode_entries).unwrap_or_default()
    }

    /// Returns the state to persist.
    pub(super) fn notes(&self) -> Notes {
        let mut acknowledged = self.acknowledged.lock();
        acknowledged.retain(|node, _| self.peers.admitted(*node).is_some());
        let notes = acknowledged.iter().filter_map(|(node, acknowledged)| {
            let incarnation = self.peers.admitted(*node)?;
            let acknowledged = acknowledged.clone();
            let note = Note {
                incarnation,
                acknowledged,
            };
            Some((*node, note))
        });
        notes.collect()
    }
}
