//! Allows a candidate to veto another node's attempt to start an election.
//!
//! openraft starts an election as soon as a majority has granted the pre-vote. A veto from a
//! [candidate](crate::campaign) may arrive after that point, so we do not report any granted
//! pre-vote to openraft until the other peers have responded.

use std::collections::BTreeSet;

use squorum_types::NodeId;
use tokio::sync::watch;
use tokio::time::{Instant, timeout_at};

#[derive(Debug, Default)]
pub(super) struct Vetoes(watch::Sender<Round>);

#[derive(Debug, Default)]
struct Round {
    number: u64,
    /// The peers that have not yet responded to our pre-vote request. We don't report any granted
    /// pre-votes to openraft until all of these peers have responded.
    awaited: BTreeSet<NodeId>,
    is_vetoed: bool,
}

/// A pending pre-vote request to one peer. Dropping it marks the peer as having responded.
pub(super) struct PreVote<'a> {
    round: &'a watch::Sender<Round>,
    number: u64,
    peer: NodeId,
}

impl Vetoes {
    /// Resets the state for a new round of pre-vote requests. This must be called before the first
    /// request is sent, because one request may finish before the next one starts.
    pub(super) fn begin_round(&self, awaited: BTreeSet<NodeId>) {
        self.0.send_modify(|round| {
            *round = Round {
                number: round.number + 1,
                awaited,
                is_vetoed: false,
            };
        });
    }

    pub(super) fn request(&self, peer: NodeId) -> PreVote<'_> {
        PreVote {
            round: &self.0,
            number: self.0.borrow().number,
            peer,
        }
    }
}

impl PreVote<'_> {
    pub(super) fn record_veto(&self) {
        self.round.send_modify(|round| round.is_vetoed = true);
    }

    /// Waits until the other peers have responded or `deadline` has passed. Returns `true` if any
    /// peer sent a veto.
    pub(super) async fn wait_for_veto(self, deadline: Instant) -> bool {
        let mut round = self.round.subscribe();
        drop(self);
        let is_complete = |round: &Round| round.awaited.is_empty() || round.is_vetoed;
        drop(timeout_at(deadline, round.wait_for(is_complete)).await);
        round.borrow().is_vetoed
    }
}

impl Drop for PreVote<'_> {
    fn drop(&mut self) {
        self.round.send_if_modified(|round| {
            round.number == self.number && round.awaited.remove(&self.peer)
        });
    }
}

#[cfg(test)]
mod tests {
    use std::time::Duration;

    use super::*;

    const WAIT: Duration = Duration::from_millis(150);
    const VOTER: NodeId = NodeId(2);
    const CANDIDATE: NodeId = NodeId(3);

    #[tokio::test(start_paused = true)]
    async fn a_late_veto_cancels_a_grant_of_the_same_round_only() {
        let vetoes = Vetoes::default();
        let grant = || vetoes.request(VOTER).wait_for_veto(Instant::now() + WAIT);
        vetoes.begin_round([VOTER, CANDIDATE].into());
        let veto = async {
            tokio::time::sleep(WAIT / 2).await;
            vetoes.request(CANDIDATE).record_veto();
        };
        assert!(tokio::join!(grant(), veto).0);
        vetoes.begin_round([VOTER].into());
        assert!(!grant().await);
    }

    #[tokio::test(start_paused = true)]
    async fn a_grant_waits_only_for_awaited_peers() {
        for (awaited, waited) in [(VOTER, Duration::ZERO), (CANDIDATE, WAIT)] {
            let (vetoes, began) = (Vetoes::default(), Instant::now());
            vetoes.begin_round([awaited].into());
            assert!(!vetoes.request(VOTER).wait_for_veto(began + WAIT).await);
            assert_eq!(began.elapsed(), waited);
        }
    }
}
