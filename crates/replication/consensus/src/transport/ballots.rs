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
    asked: Mutex<BTreeMap<(Question, NodeId), usize>>,
    /// The number of incoming vote requests that this node is currently processing.
    giving: AtomicUsize,
    pub(super) campaign: Arc<Campaign>,
    pub(super) vetoes: Vetoes,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Question {
    Vote,
    /// A request that checks whether the peer would vote for this node, without changing its term.
    PreVote,
}

/// A guard that marks an outgoing request as pending until the peer responds or the request fails.
pub(super) struct Asked {
    ballots: Arc<Ballots>,
    question: (Question, NodeId),
}

/// A guard that is held while this node processes an incoming vote request.
pub(super) struct Giving<'a>(&'a Ballots);

impl Ballots {
    pub(crate) fn new(node: NodeId, campaign: Arc<Campaign>) -> Arc<Ballots> {
        Arc::new(Ballots {
            node,
            asked: Mutex::default(),
            giving: AtomicUsize::new(0),
            campaign,
            vetoes: Vetoes::default(),
        })
    }

    pub(super) fn ask(self: &Arc<Self>, question: Question, peer: NodeId) -> Asked {
        let question = (question, peer);
        *self.asked.lock().entry(question).or_default() += 1;
        Asked {
            ballots: Arc::clone(self),
            question,
        }
    }

    pub(super) fn is_asked(&self, question: Question, peer: NodeId) -> bool {
        self.asked.lock().contains_key(&(question, peer))
    }

    /// Starts a pre-vote round among `voters`. The round waits for every peer except the last
    /// leader, which is presumed to have failed.
    pub(crate) fn begin_pre_vote(&self, voters: impl Iterator<Item = NodeId>) {
        let last_leader = self.campaign.last_leader();
        let awaited = voters.filter(|voter| *voter != self.node && Some(*voter) != last_leader);
        self.vetoes.begin_round(awaited.collect());
    }

    /// Returns the peers that have not yet responded to this node's vote requests.
    pub(super) fn pending_voters(&self) -> Vec<NodeId> {
        let asked = self.asked.lock();
        let votes = asked
            .keys()
            .filter(|(question, _)| *question == Question::Vote);
        votes.map(|(_, peer)| *peer).collect()
    }

    pub(super) fn give(&self) -> Giving<'_> {
        self.giving.fetch_add(1, Ordering::Relaxed);
        Giving(self)
    }

    /// Returns `true` if this node may grant a pre-vote to `candidate`.
    pub(super) fn may_promise(&self, candidate: NodeId) -> bool {
        let gives_way = candidate > self.node || !self.is_asked(Question::PreVote, candidate);
        gives_way && self.giving.load(Ordering::Relaxed) == 0
    }
}

impl Drop for Asked {
    fn drop(&mut self) {
        let mut asked = self.ballots.asked.lock();
        if let Some(count) = asked.get_mut(&self.question) {
            *count -= 1;
            if *count == 0 {
                asked.remove(&self.question);
            }
        }
    }
}

impl Drop for Giving<'_> {
    fn drop(&mut self) {
        self.0.giving.fetch_sub(1, Ordering::Relaxed);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn ballots_of(node: u64) -> Arc<Ballots> {
        Ballots::new(NodeId(node), Arc::new(Campaign::new(NodeId(node))))
    }

    #[test]
    fn a_peer_owes_until_all_that_it_was_asked_is_answered() {
        let ballots = ballots_of(5);
        let (first, second) = (
            ballots.ask(Question::Vote, NodeId(1)),
            ballots.ask(Question::Vote, NodeId(1)),
        );
        drop(first);
        assert!(ballots.is_asked(Question::Vote, NodeId(1)));
        assert!(!ballots.is_asked(Question::Vote, NodeId(2)));
        drop(second);
        assert!(!ballots.is_asked(Question::Vote, NodeId(1)));
    }

    #[test]
    fn one_of_two_gives_way() {
        let (low, high) = (ballots_of(1), ballots_of(2));
        let _asked = (
            low.ask(Question::PreVote, NodeId(2)),
            high.ask(Question::PreVote, NodeId(1)),
        );
        assert!(low.may_promise(NodeId(2)) && !high.may_promise(NodeId(1)));
        assert!(high.may_promise(NodeId(0)));
    }

    #[test]
    fn who_votes_promises_nothing() {
        let ballots = ballots_of(1);
        let giving = ballots.give();
        assert!(!ballots.may_promise(NodeId(2)));
        drop(giving);
        assert!(ballots.may_promise(NodeId(2)));
    }
}
