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

/// What is known of the other members. Which start of each counts, [`Peers`] know. A cheap handle.
#[derive(Clone)]
pub(super) struct PeerIncarnations {
    peers: Peers,
    /// The last committed entries that each has acknowledged.
    acknowledged: Arc<Mutex<BTreeMap<NodeId, BTreeMap<GroupId, LogId>>>>,
    admissions: watch::Sender<u64>,
}

impl PeerIncarnations {
    /// `notes`: what was known before this node started.
    pub(super) fn new(peers: Peers, notes: Notes) -> PeerIncarnations {
        let acknowledged = notes.into_iter().map(|(node, note)| {
            peers.admit(node, note.start);
            (node, note.acknowledged)
        });
        let acknowledged = Arc::new(Mutex::new(acknowledged.collect()));
        PeerIncarnations {
            peers,
            acknowledged,
            admissions: watch::Sender::default(),
        }
    }

    /// From now on the member is this start of it. `is_restored`: what it acknowledged before is forgotten.
    pub(super) fn admit(&self, node: NodeId, start: Incarnation, is_restored: bool) {
        {
            let mut acknowledged = self.acknowledged.lock();
            let acknowledged = acknowledged.entry(node).or_default();
            if is_restored {
                acknowledged.clear();
            }
        }
        self.peers.admit(node, start);
        self.admissions.send_modify(|count| *count += 1);
    }

    /// Sees every admission, the last one at least.
    pub(super) fn watch_admissions(&self) -> watch::Receiver<u64> {
        self.admissions.subscribe()
    }

    /// A member has said how it is: what it has applied it will have for ever.
    pub(super) fn note(&self, report: &NodeReport) {
        // The first release does not say the term.
        let groups = report.groups.iter().filter(|group| group.applied_term > 0);
        let applied = |group: &GroupReport| LogId::new(group.applied_term, group.applied_index);
        self.note_entries(
            report.node,
            groups.map(|group| (group.group, applied(group))),
        );
    }

    /// The member will have these entries for ever, and all before them.
    pub(super) fn note_entries(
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

    /// What is to be on disk.
    pub(super) fn notes(&self) -> Notes {
        let mut acknowledged = self.acknowledged.lock();
        acknowledged.retain(|node, _| self.peers.admitted(*node).is_some());
        let notes = acknowledged.iter().filter_map(|(node, acknowledged)| {
            let start = self.peers.admitted(*node)?;
            let acknowledged = acknowledged.clone();
            let note = Note {
                start,
                acknowledged,
            };
            Some((*node, note))
        });
        notes.collect()
    }
}
