//! The election timer.
//!
//! A node starts an election when it has received no message from a leader for one lease period
//! plus one election timeout.
//!
//! openraft's built-in timer keeps running while the Raft core is blocked on disk I/O, so it can
//! fire even though messages from the leader are waiting in the queue. This timer discounts the
//! time during which the core could not process messages.

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use openraft::async_runtime::watch::WatchReceiver;
use openraft::errors::Fatal;
use openraft::metrics::RaftServerMetrics;
use openraft::type_config::alias::WatchReceiverOf;
use openraft::{Config, Instant as _, Raft, ServerState};
use squorum_types::NodeId;
use tokio::time::Instant;

use crate::core_state::core_state;
use crate::election_fence::ElectionFence;
use crate::raft_types::{Runtime, TypeConfig};
use crate::state_machine::StateMachine;
use crate::transport::Ballots;

/// If the Raft core takes longer than this to respond, we assume that it was blocked on disk I/O or
/// other work.
const BLOCKED_THRESHOLD: Duration = Duration::from_millis(10);

pub(super) struct ElectionTimer {
    raft: Raft<TypeConfig, StateMachine>,
    metrics: WatchReceiverOf<TypeConfig, RaftServerMetrics<TypeConfig>>,
    lease: Duration,
    ballots: Arc<Ballots>,
    fence: ElectionFence,
    /// Whether other members should get the chance to campaign first.
    is_delayed: Arc<AtomicBool>,
}

impl ElectionTimer {
    pub(super) fn new(
        raft: &Raft<TypeConfig, StateMachine>,
        lease: Duration,
        ballots: Arc<Ballots>,
        fence: ElectionFence,
        is_delayed: Arc<AtomicBool>,
    ) -> ElectionTimer {
        ElectionTimer {
            raft: raft.clone(),
            metrics: raft.server_metrics(),
            lease,
            ballots,
            fence,
            is_delayed,
        }
    }

    /// Runs the timer until the group stops. No election is started before `from`.
    pub(super) async fn run(mut self, from: Instant) {
        let mut due = from;
        if !self.is_sole_voter() {
            due = due.max(Instant::now() + self.timeout());
        }
        loop {
            tokio::time::sleep_until(due).await;
            let not_leading = |metrics: &RaftServerMetrics<_>| metrics.state != ServerState::Leader;
            if self.metrics.wait_until(not_leading).await.is_err() {
                return;
            }
            match self.check_timeout().await {
                Ok(next) => due = next,
                Err(_) => return,
            }
        }
    }

    /// Starts an election if the timeout has expired. Returns the time of the next check.
    async fn check_timeout(&mut self) -> Result<Instant, Fatal<TypeConfig>> {
        let queried_at = Instant::now();
        let query = core_state(&self.raft, |state| {
            let last_contact = state.vote_last_modified();
            let since_contact = last_contact.map_or(Duration::MAX, |at| at.elapsed());
            (since_contact, state.vote_ref().committed)
        });
        let (since_contact, has_leader) = query.await?;
        let timeout = self.timeout();
        let responded_at = Instant::now();
        let delay = ElectionDelay {
            lease: if has_leader {
                self.lease
            } else {
                Duration::ZERO
            },
            timeout,
        };
        let remaining = delay.remaining(since_contact, responded_at - queried_at);
        if !remaining.is_zero() && !self.is_sole_voter() {
            return Ok(responded_at + remaining);
        }
        if self.is_voter() && self.fence.is_open() {
            self.begin_pre_vote();
            self.raft.trigger().elect(true).await?;
        }
        Ok(responded_at + timeout)
    }

    fn begin_pre_vote(&self) {
        let metrics = self.metrics.borrow_watched();
        let voters = metrics.membership_config.voter_ids();
        self.ballots.begin_pre_vote(voters.map(NodeId));
    }

    fn timeout(&self) -> Duration {
        let config: &Config = self.raft.config();
        let timeout = Duration::from_millis(config.new_rand_election_timeout::<Runtime>());
        match self.is_delayed.load(Ordering::Relaxed) {
            true => timeout + self.lease,
            false => timeout,
        }
    }

    fn is_voter(&self) -> bool {
        let metrics = self.metrics.borrow_watched();
        let configs = [
            &metrics.membership_config,
            &metrics.committed_membership_config,
        ];
        configs
            .iter()
            .any(|config| config.voter_ids().any(|voter| voter == metrics.id))
    }

    fn is_sole_voter(&self) -> bool {
        let metrics = self.metrics.borrow_watched();
        let mut voters = metrics.membership_config.voter_ids();
        voters.next() == Some(metrics.id) && voters.next().is_none()
    }
}

/// The time that must pass without a message from the leader before this node starts an election.
struct ElectionDelay {
    /// The duration of the lease that this node granted to the leader, or zero if there is no
    /// leader.
    lease: Duration,
    timeout: Duration,
}

impl ElectionDelay {
    /// Returns the time remaining until this node should start an election.
    ///
    /// `since_contact` is the time since the Raft core last processed a message from the leader.
    /// `blocked_for` is how long the core took to respond when we asked for that value.
    fn remaining(&self, since_contact: Duration, blocked_for: Duration) -> Duration {
        let remaining = (self.lease + self.timeout).saturating_sub(since_contact);
        match blocked_for > BLOCKED_THRESHOLD {
            // Messages that arrived while the core was blocked have not been processed yet, so wait
            // for at least one more timeout.
            true => remaining.max(self.timeout),
            false => remaining,
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_blocked_core_postpones_the_election() {
        let ms = Duration::from_millis;
        let delay = ElectionDelay {
            lease: ms(200),
            timeout: ms(170),
        };
        assert_eq!(delay.remaining(ms(50), ms(0)), ms(320));
        assert_eq!(delay.remaining(ms(370), ms(1)), ms(0));
        assert_eq!(delay.remaining(Duration::MAX, ms(0)), ms(0));
        // The core was blocked for a second while it synced a vote.
        assert_eq!(delay.remaining(ms(2000), ms(1000)), ms(170));
        assert_eq!(delay.remaining(ms(50), ms(1000)), ms(320));
    }
}
