//! Which process is the member: a copy of its data directory, or one that was restored from an old backup,
//! says so too.
//!
//! ```text
//!  a node starts: "I am member 7, start 9" ──► members: known? ──yes──► it counts
//!        ▲                                        │ no
//!        │ entries that member 7 acknowledged     ▼
//!        └──────────── does it have them? ──── judge ──► admitted, or refused by name
//! ```
//!
//! 1. A data directory counts its starts, each has a random number, and members note them. Of two that say the
//!    same count one is a copy; who says a lower one is out of date.
//! 2. A copy's first start counts as much as the member's next one. But a copy lacks what the member
//!    acknowledged since; and while the member answers where it is known to be, nobody else is it.
//! 3. Who is not known neither votes here nor acknowledges anything: see [`Peers`].
//! 4. A node takes part only once nobody refuses it ([`Admissions`]).
//! 5. Members whose cluster has committed nothing since they started refuse nobody for what they have noted.
//!    They have nobody to protect, and all of them may have been restored, each from a backup of another moment.

mod admission;
mod claims;
mod keeper;
mod members;
mod notes;
mod own_log;
mod rejection;
#[cfg(test)]
mod testing;
mod told;

use std::collections::BTreeSet;
use std::fmt;

use squorum_consensus::ApplyOn;
use squorum_log::{Log, LogId};
use squorum_peer::Peers;
use squorum_proto::cluster as proto;
use squorum_store::{Store, StoreError};
use squorum_types::{GroupId, NodeId};
use tokio::sync::watch;

pub(crate) use self::admission::{Admission, Admissions};
pub(crate) use self::claims::Claims;
pub use self::claims::RejectedPeer;
pub use self::keeper::NotesKeeper;
use self::members::PeerIncarnations;
use self::notes::{Notes, read_notes};
use self::own_log::OwnLog;
pub(crate) use self::rejection::IdentityConflict;
use self::rejection::judge;
#[cfg(test)]
pub(crate) use self::testing::Past;
pub(crate) use self::told::Told;
use super::report::NodeReport;

/// What this node knows of the starts of all members, its own among them. A cheap handle.
#[derive(Clone)]
pub struct Incarnations {
    peers: Peers,
    members: PeerIncarnations,
    own_log: OwnLog,
    /// Who says that it is a member and is not known by its start.
    pub claims: Claims,
    /// How this node is received by the others.
    pub admissions: Admissions,
}

impl Incarnations {
    /// Reads what the node has noted, and tells [`Peers`] who counts.
    pub fn open<S: Store>(
        store: &S,
        log: &Log,
        peers: &Peers,
        apply_on: ApplyOn,
    ) -> Result<Incarnations, StoreError> {
        Ok(Incarnations {
            peers: peers.clone(),
            members: PeerIncarnations::new(peers.clone(), read_notes(store)?),
            own_log: OwnLog::open(log, store, apply_on),
            claims: Claims::default(),
            admissions: Admissions::default(),
        })
    }

    /// What this node says of itself.
    pub fn told(&self) -> Option<Told> {
        let start = self.peers.start()?;
        let takes_part = self.admissions.takes_part();
        Some(Told { start, takes_part })
    }

    /// Returns when this node may take part. One that does not count its starts always may.
    pub async fn settle(
        &self,
        others: &BTreeSet<NodeId>,
        progress: &watch::Sender<Option<String>>,
    ) {
        if self.peers.start().is_some() {
            self.admissions.settle(others, progress).await;
            self.claims.wake();
        }
    }

    /// Somebody calls and says that it is `node`, to be reached at `address`.
    pub fn receive(&self, node: NodeId, told: Option<Told>, address: &str) -> Admission {
        if self.peers.counts(node, told.map(|told| told.start)) {
            return Admission::Fine;
        }
        match told {
            Some(told) => self.claims.hear(node, told, address.to_owned()),
            None => Admission::Rejected("it runs an older version than the cluster".to_owned()),
        }
    }

    /// Whether who answers as `node` needs no second look.
    pub fn knows(&self, node: NodeId, told: Option<Told>) -> bool {
        match told {
            Some(told) => self.peers.admitted(node) == Some(told.start),
            None => self.peers.counts(node, None),
        }
    }

    /// What a member has acknowledged, for who says that it is the member by a start that is not known.
    /// `lately`: to this node as a leader, which it may not have told anybody before it died.
    pub fn acknowledged(&self, node: NodeId, lately: Vec<(GroupId, LogId)>) -> Vec<proto::EntryId> {
        self.members.note_entries(node, lately);
        self.members.acknowledged(node)
    }

    /// The first of the entries that this node does not have, though it is said to have acknowledged them.
    pub async fn lacks(&self, entries: Vec<proto::EntryId>) -> Option<proto::EntryId> {
        self.own_log.lacks(entries).await
    }

    /// Who answers as `node` has told its start, and what it lacks of what the member acknowledged. Admits it
    /// if it is the member and takes part.
    pub fn check_peer(
        &self,
        node: NodeId,
        told: Told,
        lacks: Option<proto::EntryId>,
    ) -> Result<(), IdentityConflict> {
        let lacks = lacks.map(|entry| (GroupId(entry.group), entry.index));
        let known = self.peers.admitted(node);
        let verdict = known.map_or(Ok(()), |known| judge(known, told.start, lacks));
        let is_restored = verdict.is_err() && !self.own_log.has_served();
        let verdict = if is_restored { Ok(()) } else { verdict };
        self.claims.decide(node, told.start, &verdict);
        if verdict.is_ok() && told.takes_part && known != Some(told.start) {
            self.members.admit(node, told.start, is_restored);
        }
        verdict
    }

    /// A member that counts has said how it is.
    pub fn note(&self, report: &NodeReport) {
        self.members.note(report);
    }

    /// This node says how it is.
    pub fn note_own(&self, report: &NodeReport) {
        self.own_log.note(report);
    }

    /// What is noted of the others.
    pub fn notes(&self) -> Notes {
        self.members.notes()
    }
}

impl fmt::Debug for Incarnations {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Starts")
            .field("own", &self.peers.start())
            .finish_non_exhaustive()
    }
}
