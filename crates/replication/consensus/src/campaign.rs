//! Tracks this node's attempt to become the leader of a Raft group.
//!
//! On a slow disk, an election can take longer than the election timeout, because the target of a
//! leadership transfer must sync its log, the candidate must sync its vote, and the voters must
//! sync theirs. If another member started an election during that time, it would depose the winner.
//! To prevent this, a candidate vetoes the pre-votes of other members as long as its own campaign
//! is making progress.

use std::collections::BTreeSet;
use std::time::Duration;

use parking_lot::Mutex;
use squorum_types::NodeId;
use tokio::time::Instant;

use crate::raft_types::RaftVote;

/// Maximum time for which one phase of a campaign can keep other nodes from starting an election.
/// If a sync takes longer than this, we assume that the disk has stalled.
const PHASE_MAX: Duration = Duration::from_millis(2_500);

#[derive(Debug)]
pub(crate) struct Campaign {
    node: NodeId,
    /// The time for which a campaign remains active after its last progress. This keeps the campaign
    /// active between the end of one phase and the start of the next. It also gives the new leader's
    /// first message time to reach the other members.
    grace: Duration,
    state: Mutex<State>,
}

#[derive(Debug)]
struct State {
    phase: Phase,
    phase_began: Instant,
    /// The time of the most recent phase change or vote response.
    progressed: Instant,
    /// Peers that did not grant their vote in this campaign.
    declined: BTreeSet<NodeId>,
    last_leader: Option<NodeId>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Phase {
    Idle,
    /// This node is the target of a leadership transfer and is syncing the old leader's entries.
    TakingOver,
    SyncingVote,
    CollectingVotes,
    /// This node has just won the election or finished the `TakingOver` phase. It keeps vetoing
    /// other candidates for a short grace period.
    Settling,
}

/// A guard that ends the `TakingOver` phase when dropped.
pub(crate) struct TakeOver<'a>(&'a Campaign);

impl Campaign {
    pub(crate) fn new(node: NodeId, grace: Duration) -> Campaign {
        let now = Instant::now();
        let state = Mutex::new(State {
            phase: Phase::Idle,
            phase_began: now,
            progressed: now,
            declined: BTreeSet::new(),
            last_leader: None,
        });
        Campaign { node, grace, state }
    }

    /// Records that leadership is being transferred to `successor`. Does nothing and returns `None`
    /// if `successor` is another node, or if this node is already a candidate.
    pub(crate) fn transfer_to(&self, successor: NodeId) -> Option<TakeOver<'_>> {
        let mut state = self.state.lock();
        (successor == self.node && state.phase != Phase::SyncingVote).then(|| {
            state.enter(Phase::TakingOver);
            TakeOver(self)
        })
    }

    /// Updates the phase of the campaign to reflect `vote`. This must be called before each vote is
    /// written to the log.
    pub(crate) fn saving_vote(&self, vote: &RaftVote) {
        let candidate = NodeId(vote.leader_id.voted_for);
        let mut state = self.state.lock();
        if vote.committed {
            state.last_leader = Some(candidate);
        }
        state.declined.clear();
        state.enter(match (candidate == self.node, vote.committed) {
            (true, false) => Phase::SyncingVote,
            (true, true) => Phase::Settling,
            (false, _) => Phase::Idle,
        });
    }

    pub(crate) fn vote_saved(&self) {
        let mut state = self.state.lock();
        if state.phase == Phase::SyncingVote {
            state.enter(Phase::CollectingVotes);
        }
    }

    /// Records the result of a vote request sent to `voter`.
    pub(crate) fn responded(&self, voter: NodeId, granted: bool) {
        let mut state = self.state.lock();
        if state.phase == Phase::CollectingVotes {
            state.progressed = Instant::now();
            if !granted {
                state.declined.insert(voter);
            }
        }
    }

    /// Returns the most recent leader. A candidate does not wait for a response from that leader,
    /// because an election usually means that the leader has failed.
    pub(crate) fn last_leader(&self) -> Option<NodeId> {
        self.state.lock().last_leader
    }

    /// Returns `true` if `rival` must postpone its election. `pending` lists the peers that have
    /// not yet responded to this node's vote requests.
    ///
    /// We never veto a rival that has declined to vote for this node. If the vote was split, the
    /// rival can then start a new election without delay.
    pub(crate) fn vetoes(&self, rival: NodeId, pending: &[NodeId]) -> bool {
        let state = self.state.lock();
        let is_recent = state.progressed.elapsed() < self.grace;
        let is_active = match state.phase {
            Phase::Idle => false,
            Phase::TakingOver | Phase::SyncingVote => true,
            Phase::CollectingVotes => {
                !state.declined.contains(&rival) && (is_recent || !pending.is_empty())
            }
            Phase::Settling => is_recent,
        };
        is_active && state.phase_began.elapsed() < PHASE_MAX
    }

    /// Returns `true` if this node can still win its current election, in which case it must not
    /// start another one.
    pub(crate) fn is_undecided(&self, pending: &[NodeId]) -> bool {
        let state = self.state.lock();
        let is_active = match state.phase {
            Phase::Idle | Phase::Settling => false,
            Phase::TakingOver | Phase::SyncingVote => true,
            Phase::CollectingVotes => pending.iter().any(|peer| Some(*peer) != state.last_leader),
        };
        is_active && state.phase_began.elapsed() < PHASE_MAX
    }
}

impl State {
    fn enter(&mut self, phase: Phase) {
        self.phase = phase;
        self.phase_began = Instant::now();
        self.progressed = self.phase_began;
    }
}

impl Drop for TakeOver<'_> {
    fn drop(&mut self) {
        let mut state = self.0.state.lock();
        if state.phase == Phase::TakingOver {
            state.enter(Phase::Settling);
        }
    }
}

#[cfg(test)]
mod tests {
    use tokio::time::advance;

    use super::*;

    const GRACE: Duration = Duration::from_millis(100);
    const OWN: NodeId = NodeId(1);
    const RIVAL: NodeId = NodeId(2);
    const LEADER: NodeId = NodeId(3);

    fn collecting_votes() -> Campaign {
        let campaign = Campaign::new(OWN, GRACE);
        campaign.saving_vote(&RaftVote::new_committed(4, LEADER.0));
        campaign.saving_vote(&RaftVote::new(5, OWN.0));
        campaign.vote_saved();
        campaign
    }

    #[tokio::test(start_paused = true)]
    async fn every_phase_vetoes_rivals_until_the_winner_is_known() {
        let campaign = Campaign::new(OWN, GRACE);
        let sync = Duration::from_secs(2);
        assert!(campaign.transfer_to(RIVAL).is_none() && !campaign.vetoes(RIVAL, &[]));
        let take_over = campaign.transfer_to(OWN);
        advance(sync).await;
        assert!(campaign.vetoes(RIVAL, &[]));
        drop(take_over);
        assert!(campaign.vetoes(RIVAL, &[]));
        campaign.saving_vote(&RaftVote::new(5, OWN.0));
        advance(sync).await;
        assert!(campaign.vetoes(RIVAL, &[]));
        campaign.vote_saved();
        advance(sync).await;
        assert!(campaign.vetoes(RIVAL, &[LEADER]));
        campaign.saving_vote(&RaftVote::new_committed(5, OWN.0));
        assert!(campaign.vetoes(RIVAL, &[]));
        advance(GRACE).await;
        assert!(!campaign.vetoes(RIVAL, &[LEADER]));
    }

    #[tokio::test(start_paused = true)]
    async fn a_stalled_disk_does_not_block_other_candidates() {
        let campaign = Campaign::new(OWN, GRACE);
        campaign.saving_vote(&RaftVote::new(5, OWN.0));
        advance(PHASE_MAX).await;
        assert!(!campaign.vetoes(RIVAL, &[]) && !campaign.is_undecided(&[]));
    }

    #[tokio::test(start_paused = true)]
    async fn a_split_vote_does_not_wait_for_the_lost_leader() {
        let campaign = collecting_votes();
        assert!(campaign.is_undecided(&[RIVAL, LEADER]));
        campaign.responded(RIVAL, false);
        assert!(!campaign.vetoes(RIVAL, &[LEADER]) && !campaign.is_undecided(&[LEADER]));
    }

    #[tokio::test(start_paused = true)]
    async fn a_lost_campaign_vetoes_nothing() {
        let campaign = collecting_votes();
        advance(GRACE).await;
        assert!(!campaign.vetoes(RIVAL, &[]));
        let campaign = collecting_votes();
        campaign.saving_vote(&RaftVote::new(6, LEADER.0));
        assert!(!campaign.vetoes(RIVAL, &[LEADER]));
    }
}
