//! Tracks the pending vote and pre-vote requests of one group.
//!
//! A voter must sync its vote before it responds. On a slow disk, the candidate's election timeout
//! can expire first. The candidate would then start a new term, which makes the response obsolete
//! and forces the voter to sync again, and the cycle could repeat forever. The following rules
//! break the cycle in the pre-vote phase:
//!
//! 1. A candidate sends no pre-vote request to a peer that has not yet responded to its vote
//!    request.
//! 2. A node grants no pre-votes while it is processing a vote request.
//! 3. If two candidates send each other pre-vote requests at the same time, one of them yields.
//!    Otherwise both would vote for themselves and waste a round of syncs.
//! 4. A candidate whose [`Campaign`] is in progress vetoes the pre-votes of other members.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};

use parking_lot::Mutex;
use squorum_types::NodeId;

use super::vetoes::Vetoes;
use crate::campaign::Campaign;

#[derive(Debug)]
pub(crate) struct Ballots {
    node: NodeId,
    /// The number of in-flight requests of each kind that this node has sent to each peer.
    pending: Mutex<BTreeMap<(RequestKind, NodeId), usize>>,
    /// The number of incoming vote requests that this node is currently processing.
    voting: AtomicUsize,
    pub(super) campaign: Arc<Campaign>,
    pub(super) vetoes: Vetoes,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum RequestKind {
    Vote,
    /// A request that checks whether the peer would vote for this node, without changing its term.
    PreVote,
}

/// A guard that marks an outgoing request as pending until the peer responds or the request fails.
pub(super) struct PendingRequest {
    ballots: Arc<Ballots>,
    key: (RequestKind, NodeId),
}

/// A guard that is held while this node processes an incoming vote request.
pub(super) struct VoteGuard<'a>(&'a Ballots);

impl Ballots {
    pub(crate) fn new(node: NodeId, campaign: Arc<Campaign>) -> Arc<Ballots> {
        Arc::new(Ballots {
            node,
            pending: Mutex::default(),
            voting: AtomicUsize::new(0),
            campaign,
            vetoes: Vetoes::default(),
        })
    }

    pub(super) fn begin_request(
        self: &Arc<Self>,
        key: RequestKind,
        peer: NodeId,
    ) -> PendingRequest {
        let key = (key, peer);
        *self.pending.lock().entry(key).or_default() += 1;
        PendingRequest {
            ballots: Arc::clone(self),
            key,
        }
    }

    pub(super) fn is_pending(&self, key: RequestKind, peer: NodeId) -> bool {
        self.pending.lock().contains_key(&(key, peer))
    }

    /// Starts collecting pre-votes from `voters`. We wait for a response from every peer except the
    /// previous leader, which has probably failed.
    pub(crate) fn begin_pre_vote(&self, voters: impl Iterator<Item = NodeId>) {
        let last_leader = self.campaign.last_leader();
        let awaited = voters.filter(|voter| *voter != self.node && Some(*voter) != last_leader);
        self.vetoes.begin_round(awaited.collect());
    }

    /// Returns the peers that have not yet responded to this node's vote requests.
    pub(super) fn pending_voters(&self) -> Vec<NodeId> {
        let pending = self.pending.lock();
        let votes = pending.keys().filter(|(key, _)| *key == RequestKind::Vote);
        votes.map(|(_, peer)| *peer).collect()
    }

    pub(super) fn begin_vote(&self) -> VoteGuard<'_> {
        self.voting.fetch_add(1, Ordering::Relaxed);
        VoteGuard(self)
    }

    /// Returns `true` if this node may grant a pre-vote to `candidate`.
    pub(super) fn may_grant_pre_vote(&self, candidate: NodeId) -> bool {
        let yields = candidate > self.node || !self.is_pending(RequestKind::PreVote, candidate);
        yields && self.voting.load(Ordering::Relaxed) == 0
    }
}

impl Drop for PendingRequest {
    fn drop(&mut self) {
        let mut pending = self.ballots.pending.lock();
        if let Some(count) = pending.get_mut(&self.key) {
            *count -= 1;
            if *count == 0 {
                pending.remove(&self.key);
            }
        }
    }
}

impl Drop for VoteGuard<'_> {
    fn drop(&mut self) {
        self.0.voting.fetch_sub(1, Ordering::Relaxed);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn ballots_of(node: u64) -> Arc<Ballots> {
        let campaign = Campaign::new(NodeId(node), crate::Timings::default().grace());
        Ballots::new(NodeId(node), Arc::new(campaign))
    }

    #[test]
    fn a_peer_is_pending_until_all_its_requests_finish() {
        let ballots = ballots_of(5);
        let (first, second) = (
            ballots.begin_request(RequestKind::Vote, NodeId(1)),
            ballots.begin_request(RequestKind::Vote, NodeId(1)),
        );
        drop(first);
        assert!(ballots.is_pending(RequestKind::Vote, NodeId(1)));
        assert!(!ballots.is_pending(RequestKind::Vote, NodeId(2)));
        drop(second);
        assert!(!ballots.is_pending(RequestKind::Vote, NodeId(1)));
    }

    #[test]
    fn the_lower_id_yields_when_pre_votes_cross() {
        let (low, high) = (ballots_of(1), ballots_of(2));
        let _pending = (
            low.begin_request(RequestKind::PreVote, NodeId(2)),
            high.begin_request(RequestKind::PreVote, NodeId(1)),
        );
        assert!(low.may_grant_pre_vote(NodeId(2)) && !high.may_grant_pre_vote(NodeId(1)));
        assert!(high.may_grant_pre_vote(NodeId(0)));
    }

    #[test]
    fn pre_votes_are_rejected_while_a_vote_is_in_progress() {
        let ballots = ballots_of(1);
        let voting = ballots.begin_vote();
        assert!(!ballots.may_grant_pre_vote(NodeId(2)));
        drop(voting);
        assert!(ballots.may_grant_pre_vote(NodeId(2)));
    }
}
