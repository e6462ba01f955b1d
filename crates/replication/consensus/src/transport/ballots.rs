//! Who waits for whose vote, in one group.
//!
//! A voter syncs its vote before it answers. On a slow disk the candidate's patience ends before that, and
//! it would stand again in the next term: the answer would come too late, the voter sync once more, and
//! so on. Before it stands, a candidate asks who would vote for it, and that is where it is held back:
//!
//! 1. A candidate asks no peer that still has to answer its request for a vote.
//! 2. A voter that is about to vote for one candidate promises its vote to no other.
//! 3. Of two candidates that ask each other at the same time one gives way. Else both would stand,
//!    vote for themselves, and have lost the time of their syncs.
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
    /// What this node has asked its peers and was not answered yet.
    asked: Mutex<BTreeMap<(Question, NodeId), usize>>,
    /// Votes that this node is about to give.
    giving: AtomicUsize,
    pub(super) campaign: Arc<Campaign>,
    pub(super) vetoes: Vetoes,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Question {
    Vote,
    /// Whether the peer would vote for this node.
    PreVote,
}

/// Until the peer has answered, or never will.
pub(super) struct Asked {
    ballots: Arc<Ballots>,
    question: (Question, NodeId),
}

/// Until the vote is given.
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

    /// Begins a pre-vote round among `voters`. It waits for all peers except the last leader, which is
    /// presumed lost.
    pub(crate) fn begin_pre_vote(&self, voters: impl Iterator<Item = NodeId>) {
        let last_leader = self.campaign.last_leader();
        let awaited = voters.filter(|voter| *voter != self.node && Some(*voter) != last_leader);
        self.vetoes.begin_round(awaited.collect());
    }

    /// The peers that have not yet responded to this node's vote requests.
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

    /// Whether this node may say that it would vote for `candidate`.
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
