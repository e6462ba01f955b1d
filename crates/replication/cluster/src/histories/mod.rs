//! Protects committed entries from members that were restored from older copies of their data.
//!
//! If a majority is restored, it can elect a leader that lacks committed entries, and Raft would
//! then overwrite those entries on the remaining nodes.
//!
//! 1. A node asks each process of a peer whether it has the node's last committed entry of every
//!    group. It follows that process in a group only after the process has confirmed the entry.
//! 2. A node does not vote for a candidate that lacks an entry that a running member has committed.
//!    If the newest member is running in time, it is therefore elected, and nothing is lost.
//! 3. A peer that has continued without the entry is *forked*, and is rejected. See [`decide`].
//! 4. If a majority is forked, the node stops until it is restarted, and keeps its data. Each
//!    group's own replicas define that majority.

mod decide;
mod gate;
mod own;
mod peer;
mod state;

use std::fmt;
use std::sync::Arc;
use std::time::Duration;

use parking_lot::Mutex;
use squorum_consensus::ApplyOn;
use squorum_log::Log;
use squorum_meta::ClusterMembership;
use squorum_peer::{Incarnation, Peers};
use squorum_proto::cluster as proto;
use squorum_store::StateStore;
use squorum_types::{GroupId, NodeId};
use tokio::sync::Notify;
use tokio::time::Instant;

#[cfg(test)]
pub(crate) use self::own::EmptyHistory;
use self::own::{OwnHistory, StoredHistory};
use self::peer::PeerHistory;
pub(crate) use self::state::{CHOICE, STOPPED};
use self::state::{State, StoppedPeer};
use crate::report::{NodeReport, RejectedPeer};

/// A stopped peer is reported for this long after its last response.
const STOPPED_PEER_EXPIRY: Duration = Duration::from_secs(5);

/// Compares this node's history with those of the other members. Cheap to clone.
#[derive(Clone)]
pub struct Histories {
    peers: Peers,
    /// Wakes the gossip task so that it polls the members immediately.
    poll_now: Arc<Notify>,
    own: Arc<dyn OwnHistory>,
    apply_on: ApplyOn,
    state: Arc<Mutex<State>>,
}

impl Histories {
    pub(crate) fn stored(log: &Log, store: &StateStore) -> Arc<dyn OwnHistory> {
        Arc::new(StoredHistory::open(log, store))
    }

    pub(crate) fn new(
        own: Arc<dyn OwnHistory>,
        peers: &Peers,
        poll_now: &Arc<Notify>,
        apply_on: ApplyOn,
    ) -> Histories {
        Histories {
            peers: peers.clone(),
            poll_now: Arc::clone(poll_now),
            own,
            apply_on,
            state: Arc::default(),
        }
    }

    /// Returns the comparison with the given process of `node`, or starts one. `acknowledged` lists
    /// the entries that the member is known to have acknowledged.
    pub(crate) async fn begin(
        &self,
        node: NodeId,
        incarnation: Option<Incarnation>,
        acknowledged: &[proto::EntryId],
    ) -> PeerHistory {
        let current = self.state.lock().peers.get(&node).cloned();
        if let Some(mut peer) = current.filter(|peer| peer.incarnation == incarnation) {
            // This node no longer protects the entries of a replica that it has deleted.
            let own = &self.own;
            peer.unconfirmed.retain(|group, _| !own.is_deleted(*group));
            return peer;
        }
        let own = Arc::clone(&self.own);
        let committed = self.apply_on.run(move || own.committed()).await;
        let known = self.peers.admitted(node);
        PeerHistory::new(incarnation, known, acknowledged, committed)
    }

    /// Records the response to [`PeerHistory::request`] from the peer that sent `report`. Returns
    /// the message for the operator if this node has just stopped.
    pub(crate) async fn finish(
        &self,
        mut peer: PeerHistory,
        report: &NodeReport,
        response: Option<proto::HistoryComparison>,
        membership: &ClusterMembership,
    ) -> Option<String> {
        if !peer.request(report, membership).is_empty() {
            let (own, report) = (Arc::clone(&self.own), report.clone());
            let update = move || {
                peer.update(&*own, &report, response);
                peer
            };
            peer = self.apply_on.run(update).await;
        }
        let mut state = self.state.lock();
        state.stopped_peers.remove(&report.node);
        state.peers.insert(report.node, peer);
        state.blocked_leaders.remove(&report.node);
        let reason = state.evaluate(self.peers.node(), membership);
        let reason = reason.filter(|_| state.stop_reason.is_none())?;
        state.stop_reason = Some(reason.clone());
        Some(format!("{STOPPED}, which is intact: {reason}. {CHOICE}"))
    }

    /// Looks for a peer's committed entries in this node's history.
    pub(crate) async fn respond(
        &self,
        entries: Vec<proto::CommittedEntry>,
    ) -> Option<proto::HistoryComparison> {
        if entries.is_empty() {
            return None;
        }
        let own = Arc::clone(&self.own);
        let respond = move || entries.iter().filter_map(|it| own.respond(*it)).collect();
        let groups = self.apply_on.run(respond).await;
        Some(proto::HistoryComparison { groups })
    }

    /// Returns a group in which `node` has continued without an entry that this node has committed.
    pub(crate) fn forked_group(&self, node: NodeId) -> Option<GroupId> {
        self.state.lock().forked.get(&node).copied()
    }

    /// Returns `true` if this node has refused to follow `node` since their last comparison.
    pub(crate) fn is_blocking(&self, node: NodeId) -> bool {
        self.state.lock().blocked_leaders.contains(&node)
    }

    /// Records that the compared process of `node` has passed the identity check.
    pub(crate) fn record_verified(&self, node: NodeId) {
        if let Some(peer) = self.state.lock().peers.get_mut(&node) {
            peer.verified_at = Some(Instant::now());
        }
    }

    /// Returns the reason that this node has stopped, if it has.
    pub(crate) fn stop_reason(&self) -> Option<String> {
        self.state.lock().stop_reason.clone()
    }

    /// Records that the member `node` has stopped for the given reason.
    pub(crate) fn record_stopped(&self, node: NodeId, address: &str, reason: String) {
        let stopped = StoppedPeer {
            address: address.to_owned(),
            reason: reason.clone(),
            seen_at: Instant::now(),
        };
        if (self.state.lock().stopped_peers.insert(node, stopped)).is_none() {
            tracing::warn!(%node, reason, "a member has stopped serving to protect its data");
        }
    }

    /// Returns the members that are known to have stopped, which may include this node.
    pub(crate) fn stopped_members(&self) -> Vec<RejectedPeer> {
        let state = self.state.lock();
        let stopped = state.stopped_peers.iter();
        let recent = stopped.filter(|(_, peer)| peer.seen_at.elapsed() < STOPPED_PEER_EXPIRY);
        let rejected = recent.map(|(node, peer)| RejectedPeer {
            node: *node,
            address: peer.address.clone(),
            reason: peer.reason.clone(),
            has_history_conflict: true,
        });
        let own = state.stop_reason.clone().map(|reason| RejectedPeer {
            node: self.peers.node(),
            address: String::new(),
            reason,
            has_history_conflict: true,
        });
        rejected.chain(own).collect()
    }
}

impl fmt::Debug for Histories {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Histories").finish_non_exhaustive()
    }
}
