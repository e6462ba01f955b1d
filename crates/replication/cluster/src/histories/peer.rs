//! Tracks what one process of a peer has shown about its history.

use std::collections::BTreeMap;

use squorum_consensus::{CommittedEntry, Comparison};
use squorum_log::LogId;
use squorum_meta::ClusterMembership;
use squorum_peer::Incarnation;
use squorum_proto::cluster as proto;
use squorum_types::GroupId;
use tokio::time::Instant;

use super::decide::{Evidence, Standing, standing};
use super::own::{OwnHistory, decode_entry, decode_result, encode_entry};
use crate::report::NodeReport;

#[derive(Clone, Debug)]
pub(crate) struct PeerHistory {
    pub(super) incarnation: Option<Incarnation>,
    /// This node's committed entries that the peer has not yet been seen to have. They are chosen
    /// once, so that a peer can catch up with them while the cluster keeps committing.
    pub(super) unconfirmed: BTreeMap<GroupId, (CommittedEntry, Standing)>,
    /// The peer's committed entries that this node did not have.
    pub(super) ahead: BTreeMap<GroupId, LogId>,
    /// The last time that the process responded and passed the identity check.
    pub(super) verified_at: Option<Instant>,
    /// The last index of each group that earlier processes of the peer acknowledged.
    acknowledged: BTreeMap<GroupId, u64>,
    is_restored: bool,
}

impl PeerHistory {
    /// Starts the comparison with a process. `known` is the peer's last admitted incarnation, and
    /// `acknowledged` lists the entries that the peer had acknowledged up to that incarnation.
    pub(super) fn new(
        incarnation: Option<Incarnation>,
        known: Option<Incarnation>,
        acknowledged: &[proto::EntryId],
        committed: BTreeMap<GroupId, CommittedEntry>,
    ) -> PeerHistory {
        let restart = incarnation.zip(known).filter(|(new, known)| new != known);
        let acknowledged = acknowledged.iter().filter(|_| restart.is_some());
        let acknowledged = acknowledged.map(|entry| (GroupId(entry.group), entry.index));
        let unconfirmed = committed.into_iter();
        let unconfirmed =
            unconfirmed.map(|(group, entry)| (group, (entry, Standing::Behind { leader: None })));
        PeerHistory {
            incarnation,
            unconfirmed: unconfirmed.collect(),
            ahead: BTreeMap::new(),
            verified_at: None,
            acknowledged: acknowledged.collect(),
            is_restored: restart.is_some_and(|(new, known)| new.boot_count <= known.boot_count),
        }
    }

    /// Returns the entries that the peer that sent `report` must be asked about. The entry of a
    /// group that the peer does not store stays unconfirmed, in case the peer receives it later.
    pub(crate) fn request(
        &self,
        report: &NodeReport,
        membership: &ClusterMembership,
    ) -> Vec<proto::CommittedEntry> {
        let is_stored = |group: GroupId| {
            membership.holds(report.node, group) || report.groups.iter().any(|it| it.group == group)
        };
        let entries = self.unconfirmed.iter().filter(|it| is_stored(*it.0));
        entries
            .map(|(group, (entry, _))| encode_entry(*group, *entry))
            .collect()
    }

    /// Evaluates the peer's response. The peer must have sent `report` before it received the
    /// request, or it could have caught up and been elected after it looked for an entry.
    pub(super) fn update(
        &mut self,
        own: &dyn OwnHistory,
        report: &NodeReport,
        response: Option<proto::HistoryComparison>,
    ) {
        let Some(response) = response else {
            // The peer runs a version that cannot compare histories.
            self.unconfirmed.clear();
            return;
        };
        self.is_restored |= response.groups.iter().any(|compared| {
            let acknowledged = self.acknowledged.get(&GroupId(compared.group));
            let indexes = compared.start_index.zip(acknowledged.copied());
            indexes.is_some_and(|(start, acknowledged)| start < acknowledged)
        });
        for compared in &response.groups {
            self.update_group(own, report, compared);
        }
    }

    fn update_group(
        &mut self,
        own: &dyn OwnHistory,
        report: &NodeReport,
        compared: &proto::GroupComparison,
    ) {
        let group = GroupId(compared.group);
        let (Some(&(entry, _)), Some(at_peer), Some(own_term)) = (
            self.unconfirmed.get(&group),
            decode_result(compared.result()),
            own.term(group),
        ) else {
            return;
        };
        let committed = compared.committed.map(decode_entry);
        let at_self = committed.and_then(|committed| own.compare(group, committed));
        if let (Some(committed), Some(Comparison::Absent)) = (committed, at_self) {
            self.ahead.insert(group, committed.id);
        }
        let replica = report.groups.iter().find(|it| it.group == group);
        let evidence = Evidence {
            entry: entry.id,
            own_term,
            at_peer,
            at_self,
            leader: replica.and_then(|replica| Some((replica.leader?, replica.term))),
            is_restored: self.is_restored,
        };
        match standing(report.node, evidence) {
            Standing::Complete => self.unconfirmed.remove(&group),
            other => self.unconfirmed.insert(group, (entry, other)),
        };
    }
}
