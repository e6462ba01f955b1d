//! Distinguishes a member from copies and old backups of its data directory, which have the same
//! node ID.
//!
//! ```text
//!  starting node ── "member 7, incarnation 9" ──► peer: known incarnation? ──yes──► accepted
//!        ▲                                          │ no
//!        │  entries that member 7 has acknowledged  │
//!        ├──────────────────────────────────────────┘
//!        └── first missing entry, if any ──► peer: verify ──► admitted, or rejected with a reason
//! ```
//!
//! 1. Each run of a node's process is an *incarnation*, identified by a boot counter from the data
//!    directory and a random nonce. Members persist each other's incarnations. If two incarnations
//!    have the same counter, one of them is a copy. An incarnation with a lower counter is
//!    outdated.
//! 2. The first incarnation of a copy has the same counter as the member's own next incarnation, so
//!    two further checks apply. A copy is missing the entries that the member acknowledged after
//!    the copy was made. In addition, while the member responds at its known address, no other
//!    process is admitted in its place.
//! 3. Votes and acknowledgements from an unadmitted incarnation are ignored. See [`Peers`].
//! 4. A node starts participating only if no member rejects it. See [`Admissions`].
//! 5. A member does not reject a peer based on persisted state until the cluster has committed an
//!    entry since that member started. Before that point there are no new writes to protect, and
//!    all members may have been restored from backups taken at different times. The entries that
//!    the member had committed before it started are protected by [`Histories`].

mod admission;
mod announcement;
mod claims;
mod members;
mod notes;
mod notes_writer;
mod own_log;
mod rejection;
#[cfg(test)]
mod testing;

use std::collections::BTreeSet;
use std::fmt;

use squorum_consensus::ApplyOn;
use squorum_log::{Log, LogId};
use squorum_peer::Peers;
use squorum_proto::cluster as proto;
use squorum_store::{StateStore, StoreError};
use squorum_types::{GroupId, NodeId};
use tokio::sync::watch;

pub(crate) use self::admission::{Admission, Admissions};
pub(crate) use self::announcement::Announcement;
pub(crate) use self::claims::Claims;
use self::members::PeerIncarnations;
use self::notes::{Notes, read_notes};
pub use self::notes_writer::NotesWriter;
use self::own_log::OwnLog;
pub(crate) use self::rejection::IdentityConflict;
use self::rejection::verify;
#[cfg(test)]
pub(crate) use self::testing::DiskState;
use super::histories::Histories;
use super::report::{NodeReport, RejectedPeer};

/// Tracks and verifies the incarnations of all members, including this node. Cheap to clone.
#[derive(Clone)]
pub struct Incarnations {
    peers: Peers,
    members: PeerIncarnations,
    own_log: OwnLog,
    /// The processes that claim to be a member but have not been admitted.
    pub claims: Claims,
    /// The results of the identity checks that the other members have performed on this node.
    pub admissions: Admissions,
    /// The comparisons of this node's committed entries with those of the other members.
    pub histories: Histories,
}

impl Incarnations {
    /// Loads the persisted incarnations of the other members and admits them in [`Peers`].
    pub fn open(
        store: &StateStore,
        log: &Log,
        peers: &Peers,
        apply_on: ApplyOn,
    ) -> Result<Incarnations, StoreError> {
        let claims = Claims::default();
        Ok(Incarnations {
            histories: Histories::new(
                Histories::stored(log, store),
                peers,
                &claims.notified,
                apply_on,
            ),
            peers: peers.clone(),
            members: PeerIncarnations::new(peers.clone(), read_notes(store)?),
            own_log: OwnLog::open(log, store, apply_on),
            claims,
            admissions: Admissions::default(),
        })
    }

    /// Returns the incarnation and participation state that this node reports in gossip.
    pub fn announcement(&self) -> Option<Announcement> {
        let incarnation = self.peers.incarnation()?;
        let is_participating = self.admissions.is_participating();
        Some(Announcement {
            incarnation,
            is_participating,
        })
    }

    /// Waits until this node may participate in the cluster. Returns immediately if the node has no
    /// incarnation.
    pub async fn wait_for_admission(
        &self,
        others: &BTreeSet<NodeId>,
        progress: &watch::Sender<Option<String>>,
    ) {
        if self.peers.incarnation().is_some() {
            self.admissions
                .wait_for_admission(others, self.peers.limits(), progress)
                .await;
            self.claims.wake();
        }
    }

    /// Decides whether to admit a caller that claims to be the member `node`. `address` is the
    /// caller's advertised address.
    pub fn admit_caller(
        &self,
        node: NodeId,
        announcement: Option<Announcement>,
        address: &str,
    ) -> Admission {
        // A node that has stopped must not keep the other members from starting.
        if self.histories.stop_reason().is_some() {
            return Admission::Admitted;
        }
        if self.peers.accepts(
            node,
            announcement.map(|announcement| announcement.incarnation),
        ) {
            return Admission::Admitted;
        }
        match announcement {
            Some(announcement) => self.claims.record(node, announcement, address.to_owned()),
            None => {
                Admission::Rejected("it runs an older version than the cluster requires".to_owned())
            }
        }
    }

    /// Returns `true` if an identity check or a history comparison with `node` is waiting for the
    /// next gossip exchange.
    pub(crate) fn is_checking(&self, node: NodeId) -> bool {
        self.admissions.is_pending(node)
            || self.claims.has_claim(node, self.peers.admitted(node))
            || self.histories.is_blocking(node)
    }

    /// Returns `true` if the process that responded as `node` needs no further identity check.
    pub fn is_verified(&self, node: NodeId, announcement: Option<Announcement>) -> bool {
        match announcement {
            Some(announcement) => self.peers.admitted(node) == Some(announcement.incarnation),
            None => self.peers.accepts(node, None),
        }
    }

    /// Returns the log entries that the member `node` is known to have acknowledged. When the
    /// member restarts, we only admit it if it still has all of these entries.
    ///
    /// Most acknowledgements are learned through gossip, but the member may have stopped before it
    /// reported the latest ones. The caller therefore passes in `recent`, the entries that the
    /// member has acknowledged directly in the groups that this node leads.
    pub fn acknowledged(&self, node: NodeId, recent: Vec<(GroupId, LogId)>) -> Vec<proto::EntryId> {
        self.members.record_entries(node, recent);
        self.members.acknowledged(node)
    }

    /// Returns the first of `entries` that is missing from this node's log. A peer uses this to
    /// check that we still have the entries that we acknowledged before we restarted.
    pub async fn missing_entry(&self, entries: Vec<proto::EntryId>) -> Option<proto::EntryId> {
        self.own_log.missing_entry(entries).await
    }

    /// Verifies the identity of a process that responded as the member `node`. If the process
    /// passes the check and is already participating in the cluster, it is admitted.
    ///
    /// `missing_entry` is the first entry that the member has acknowledged but the process does not
    /// have, if any.
    pub fn check_peer(
        &self,
        node: NodeId,
        announcement: Announcement,
        missing_entry: Option<proto::EntryId>,
    ) -> Result<(), IdentityConflict> {
        let missing_entry = missing_entry.map(|entry| (GroupId(entry.group), entry.index));
        let known = self.peers.admitted(node);
        let result = known.map_or(Ok(()), |known| {
            verify(known, announcement.incarnation, missing_entry)
        });
        let is_restored = result.is_err() && !self.own_log.has_committed();
        let result = if is_restored { Ok(()) } else { result };
        self.claims.decide(node, announcement.incarnation, &result);
        if result.is_ok()
            && announcement.is_participating
            && known != Some(announcement.incarnation)
        {
            self.members
                .admit(node, announcement.incarnation, is_restored);
        }
        result
    }

    /// Rejects the process that responded as the member `node` if it has continued without an entry
    /// that this node has committed.
    pub(crate) fn check_history(
        &self,
        node: NodeId,
        announcement: Option<Announcement>,
    ) -> Result<(), IdentityConflict> {
        let forked = self.histories.forked_group(node);
        let result = forked.map_or(Ok(()), |group| Err(IdentityConflict::Forked { group }));
        if let (Err(_), Some(announcement)) = (&result, announcement) {
            self.claims.decide(node, announcement.incarnation, &result);
        }
        result
    }

    /// Returns the processes that this node has rejected, and the members that have stopped to
    /// protect their data.
    pub fn rejected(&self) -> Vec<RejectedPeer> {
        let mut rejected = self.claims.rejected();
        rejected.extend(self.histories.stopped_members());
        rejected
    }

    /// Records which log entries an admitted member has applied, according to its report.
    pub fn record_report(&self, report: &NodeReport) {
        self.members.record_report(report);
    }

    /// Uses this node's own report to detect whether the cluster has committed an entry since the
    /// node started.
    pub fn record_own_report(&self, report: impl FnOnce() -> NodeReport) {
        if !self.own_log.has_committed() {
            self.own_log.record_report(&report());
        }
    }

    /// Returns the information about the other members that must be saved to disk.
    pub fn notes(&self) -> Notes {
        self.members.notes()
    }
}

impl fmt::Debug for Incarnations {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Incarnations")
            .field("own", &self.peers.incarnation())
            .finish_non_exhaustive()
    }
}
