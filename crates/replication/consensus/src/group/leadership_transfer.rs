//! Leadership transfer.
//!
//! A leader gives up its lease when it starts a transfer, so the target does not have to wait for
//! the lease to expire. openraft's metrics do not show whether a transfer is in progress, and it
//! never cancels one, so the transfer remains in effect until a higher term starts. This module
//! therefore tracks the *fenced* terms, in which this node must not serve reads from its local
//! state.
//!
//! Invariants:
//! 1. All terms are fenced before the transfer request is sent to openraft.
//! 2. After openraft has processed the request, only the terms in which it may have started the
//!    transfer remain fenced.

use openraft::ServerState;
use openraft::async_runtime::watch::WatchReceiver;
use openraft::errors::Fatal;
use squorum_types::NodeId;
use tokio::sync::{Mutex, watch};

use super::RaftGroup;
use crate::core_state::core_state;
use crate::error::TransferError;
use crate::raft_types::TypeConfig;

/// Maximum number of entries by which a transfer target may lag behind the leader. With a larger
/// lag, the group would be unavailable for too long.
const LAG_MAX: u64 = 4096;

/// Tracks the terms in which this node must not serve local reads because of a leadership transfer.
#[derive(Debug)]
pub(super) struct TransferFence {
    /// The highest term in which this node must not serve local reads. The restriction also applies
    /// to all lower terms.
    fenced_term: watch::Sender<u64>,
    pending: Mutex<()>,
}

/// A receiver that is notified when the highest fenced term changes.
#[derive(Debug)]
pub(super) struct TransferFenceWatch(watch::Receiver<u64>);

impl TransferFence {
    pub(super) fn new() -> TransferFence {
        TransferFence {
            fenced_term: watch::Sender::new(0),
            pending: Mutex::new(()),
        }
    }

    pub(super) fn watch(&self) -> TransferFenceWatch {
        TransferFenceWatch(self.fenced_term.subscribe())
    }

    pub(super) fn may_serve_in(&self, term: u64) -> bool {
        *self.fenced_term.borrow() < term
    }
}

impl TransferFenceWatch {
    pub(super) fn may_serve_in(&mut self, term: u64) -> bool {
        *self.0.borrow_and_update() < term
    }

    pub(super) async fn changed(&mut self) {
        if self.0.changed().await.is_err() {
            std::future::pending().await
        }
    }
}

impl RaftGroup {
    /// Transfers leadership to the voter `to` and waits until that node has become the leader.
    ///
    /// Once the transfer starts, this node stops serving local reads and rejects proposals.
    /// Dropping the future does not cancel the transfer.
    pub async fn transfer_leadership(&self, to: NodeId) -> Result<(), TransferError> {
        let group = self.clone();
        let transfer = tokio::spawn(async move { group.transfer(to).await });
        transfer.await.unwrap_or(Err(TransferError::Stopped))
    }

    async fn transfer(&self, to: NodeId) -> Result<(), TransferError> {
        let transfer_fence = &self.inner.transfer_fence;
        let Ok(_guard) = transfer_fence.pending.try_lock() else {
            return Err(TransferError::Pending);
        };
        self.check_successor(to)?;
        self.inner.tenure.begin_transfer();
        let before = transfer_fence.fenced_term.send_replace(u64::MAX);
        let (started, fenced_term) = match self.begin_transfer(to).await {
            Ok(TransferStart::InTerm(term)) => (true, term),
            Ok(TransferStart::NotStarted) => (false, before),
            Err(_) => return Err(TransferError::Stopped),
        };
        transfer_fence.fenced_term.send_replace(fenced_term);
        if !started {
            let leader = self.leadership().leader;
            return Err(TransferError::NotLeader { leader });
        }
        self.wait_for_successor(to, fenced_term).await
    }

    /// Checks that `to` is a voter that is caught up enough to take over immediately.
    fn check_successor(&self, to: NodeId) -> Result<(), TransferError> {
        let metrics = self.inner.metrics.borrow_watched();
        if metrics.state != ServerState::Leader {
            let leader = metrics.current_leader.map(NodeId);
            return Err(TransferError::NotLeader { leader });
        }
        let is_voter = metrics
            .membership_config
            .voter_ids()
            .any(|voter| voter == to.0);
        if to == self.inner.node || !is_voter {
            return Err(TransferError::NotAVoter(to));
        }
        let last = metrics.last_log_index.unwrap_or(0);
        drop(metrics);
        let progress = self.replication();
        let successor = progress.iter().find(|progress| progress.node == to);
        // A leader whose round trip exceeds its lease must still be able to hand over.
        let ack_age_max = self.inner.lease.max(self.inner.limits.liveness());
        let is_caught_up = successor.is_some_and(|progress| {
            progress.matched_index.is_some_and(|m| m + LAG_MAX >= last)
                && progress.last_ack_age.is_some_and(|ago| ago < ack_age_max)
        });
        is_caught_up
            .then_some(())
            .ok_or(TransferError::NotCaughtUp(to))
    }

    /// Starts the transfer in openraft.
    ///
    /// openraft does not tell us in which term the transfer started. However, the Raft core
    /// processes messages in order, so we can find out by reading its term before and after sending
    /// the request. If this node won another election between the two reads, we send the request
    /// again.
    async fn begin_transfer(&self, to: NodeId) -> Result<TransferStart, Fatal<TypeConfig>> {
        let (mut term, mut is_leader) = self.own_term().await?;
        if !is_leader {
            return Ok(TransferStart::NotStarted);
        }
        // The loop only repeats if this node has won another election since the previous iteration.
        loop {
            self.inner.raft.trigger().transfer_leader(to.0).await?;
            let before = term;
            (term, is_leader) = self.own_term().await?;
            if term == before {
                return Ok(TransferStart::InTerm(term));
            }
            if !is_leader {
                // A new term has started, and this node is not its leader. Even if this node goes
                // on to win that term, openraft has already processed the transfer request, so the
                // transfer cannot apply to it. Only the earlier terms need to be fenced.
                return Ok(TransferStart::InTerm(term - 1));
            }
        }
    }

    /// Returns the core's current term, and whether this node is the leader in that term.
    async fn own_term(&self) -> Result<(u64, bool), Fatal<TypeConfig>> {
        let own_id = self.inner.node.0;
        let read = core_state(&self.inner.raft, move |state| {
            let vote = state.vote_ref();
            let is_leader = vote.committed && vote.leader_id.voted_for == own_id;
            (vote.leader_id.term, is_leader)
        });
        read.await
    }

    async fn wait_for_successor(&self, to: NodeId, fenced_term: u64) -> Result<(), TransferError> {
        let mut leadership = self.watch_leadership();
        let elected = leadership.wait_for(|now| now.term > fenced_term && now.leader.is_some());
        match tokio::time::timeout(self.inner.limits.transfer(), elected).await {
            Ok(Ok(now)) => match now.leader {
                Some(leader) if leader != to => Err(TransferError::OtherNodeElected(leader)),
                Some(_) | None => Ok(()),
            },
            Ok(Err(_)) => Err(TransferError::Stopped),
            Err(_) => Err(TransferError::TimedOut),
        }
    }
}

enum TransferStart {
    /// The transfer has started. We don't always know the exact term in which it started, so the
    /// value is an upper bound on that term.
    InTerm(u64),
    NotStarted,
}
