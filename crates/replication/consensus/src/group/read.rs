use std::time::Duration;

use openraft::async_runtime::watch::WatchReceiver;
use openraft::errors::{LinearizableReadError, RaftError};
use openraft::{LinearizerOption, ReadPolicy};
use squorum_types::NodeId;
use tokio::time::Instant;

use super::Group;
use crate::error::ReadError;
use crate::raft_types::term_index;

impl<O: Send + 'static> Group<O> {
    /// Prepares a linearizable read using the ReadIndex protocol.
    ///
    /// Confirms with a quorum that this node is still the leader, then waits until every entry
    /// committed before the call has been applied. Returns a lower bound on the applied index.
    pub async fn confirm_leadership(&self, deadline: Instant) -> Result<u64, ReadError> {
        let started_at = Instant::now();
        let confirm = async {
            let wait = deadline
                .saturating_duration_since(Instant::now())
                .max(MIN_WAIT);
            let option = LinearizerOption::from(ReadPolicy::ReadIndex).with_wait_timeout(wait);
            let read = self
                .inner
                .raft
                .ensure_linearizable(option)
                .await
                .map_err(from_read_error)?;
            let (term, index) = term_index(read.log_id());
            self.wait_for_quorum_ack(started_at, term).await?;
            Ok(index)
        };
        tokio::time::timeout_at(deadline, confirm)
            .await
            .unwrap_or(Err(ReadError::NoQuorum))
    }

    /// Waits until a quorum has confirmed that this node is the leader in `term`. Only
    /// acknowledgements of messages that were sent after `since` are counted.
    ///
    /// openraft performs the same check, but we can't rely on it, because it sometimes mistakes the
    /// response to one request for the response to a later one. See
    /// [`LeaseAcks`](crate::transport::LeaseAcks).
    async fn wait_for_quorum_ack(&self, since: Instant, term: u64) -> Result<(), ReadError> {
        let configs = || {
            let metrics = self.inner.metrics.borrow_watched();
            let membership = metrics.membership_config.membership();
            membership.get_joint_config().clone()
        };
        let leader = (self.inner.node, term);
        let acked = self
            .inner
            .lease_acks
            .wait_for_quorum_after(since, leader, configs);
        // A heartbeat is already in flight, so we only need to wait for the responses. Give up
        // after one lease period, because by then this node can no longer act as the leader.
        let acked = tokio::time::timeout(self.inner.lease, acked).await;
        acked.map_err(|_| ReadError::NoQuorum)
    }
}

/// Minimum wait timeout for a read. With a timeout of zero, openraft fails the read immediately
/// instead of waiting for a quorum.
const MIN_WAIT: Duration = Duration::from_millis(1);

fn from_read_error(
    error: RaftError<
        crate::raft_types::TypeConfig,
        LinearizableReadError<crate::raft_types::TypeConfig>,
    >,
) -> ReadError {
    match error {
        RaftError::APIError(LinearizableReadError::ForwardToLeader(forward)) => {
            ReadError::NotLeader {
                leader: forward.leader_id.map(NodeId),
            }
        }
        RaftError::APIError(LinearizableReadError::QuorumNotEnough(_)) => ReadError::NoQuorum,
        RaftError::Fatal(_) => ReadError::Stopped,
    }
}
