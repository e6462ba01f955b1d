//! The election timer.
//!
//! A node starts an election when it has received no message from a leader for one lease period
//! plus one election timeout.
//!
//! openraft's built-in timer keeps running while the Raft core is blocked on disk I/O, so it can
//! fire even though messages from the leader are waiting in the queue. This timer discounts the
//! time during which the core could not process messages.

use std::sync::Arc;
use std::time::Duration;

use openraft::async_runtime::watch::WatchReceiver;
use openraft::errors::Fatal;
use openraft::metrics::RaftServerMetrics;
use openraft::type_config::alias::WatchReceiverOf;
use openraft::{Config, Instant as _, Raft, ServerState};
use squorum_types::NodeId;
use tokio::time::Instant;

use crate::core_state::core_state;
use crate::raft_types::TypeConfig;
use crate::runtime::Runtime;
use crate::state_machine::StateMachine;
use crate::transport::Ballots;

/// If the Raft core takes longer than this to respond, we assume that it was blocked on disk I/O or
/// other work.
const HELD_UP: Duration = Duration::from_millis(10);

pub(super) struct ElectionClock {
    raft: Raft<TypeConfig, StateMachine>,
    metrics: WatchReceiverOf<TypeConfig, RaftServerMetrics<TypeConfig>>,
    lease: Duration,
    ballots: Arc<Ballots>,
}

impl ElectionClock {
    pub(super) fn new(
        raft: &Raft<TypeConfig, StateMachine>,
        lease: Duration,
        ballots: Arc<Ballots>,
    ) -> ElectionClock {
        ElectionClock {
            raft: raft.clone(),
            metrics: raft.server_metrics(),
            lease,
            ballots,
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
            match self.look().await {
                Ok(next) => due = next,
                Err(_) => return,
            }
        }
    }

    /// Starts an election if the timeout has expired. Returns the time of the next check.
    async fn look(&mut self) -> Result<Instant, Fatal<TypeConfig>> {
        let asked = Instant::now();
        let seen = core_state(&self.raft, |state| {
            let heard_at = state.vote_last_modified();
            let heard_ago = heard_at.map_or(Duration::MAX, |at| at.elapsed());
            (heard_ago, state.vote_ref().committed)
        });
        let (heard_ago, has_leader) = seen.await?;
        let timeout = self.timeout();
        let answered = Instant::now();
        let patience = Patience {
            lease: if has_leader {
                self.lease
            } else {
                Duration::ZERO
            },
            timeout,
        };
        let rest = patience.rest(heard_ago, answered - asked);
        if !rest.is_zero() && !self.is_sole_voter() {
            return Ok(answered + rest);
        }
        if self.is_voter() {
            self.begin_pre_vote();
            self.raft.trigger().elect(true).await?;
        }
        Ok(answered + timeout)
    }

    fn begin_pre_vote(&self) {
        let metrics = self.metrics.borrow_watched();
        let voters = metrics.membership_config.voter_ids();
        self.ballots.begin_pre_vote(voters.map(NodeId));
    }

    fn timeout(&self) -> Duration {
        let config: &Config = self.raft.config();
        Duration::from_millis(config.new_rand_election_timeout::<Runtime>())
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
struct Patience {
    /// The duration of the lease that this node granted to the leader, or zero if there is no
    /// leader.
    lease: Duration,
    timeout: Duration,
}

impl Patience {
    /// Returns the time remaining until an election is due. `since_contact` is the age of the last
    /// message that the core processed, and `blocked_for` is how long the core took to report it.
    fn rest(&self, heard_ago: Duration, held_up: Duration) -> Duration {
        let rest = (self.lease + self.timeout).saturating_sub(heard_ago);
        match held_up > HELD_UP {
            // Messages that arrived while the core was blocked have not been processed yet, so wait
            // for at least one more timeout.
            true => rest.max(self.timeout),
            false => rest,
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_leader_is_missed_by_who_could_have_heard_it() {
        let ms = Duration::from_millis;
        let patience = Patience {
            lease: ms(200),
            timeout: ms(170),
        };
        assert_eq!(patience.rest(ms(50), ms(0)), ms(320));
        assert_eq!(patience.rest(ms(370), ms(1)), ms(0));
        assert_eq!(patience.rest(Duration::MAX, ms(0)), ms(0));
        // The core was blocked for a second while it synced a vote.
        assert_eq!(patience.rest(ms(2000), ms(1000)), ms(170));
        assert_eq!(patience.rest(ms(50), ms(1000)), ms(320));
    }
}
