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
    /// Confirms with a quorum that this node leads now, and waits until its state has everything
    /// that was committed before the call (read index). Answers the index that the state has
    /// reached at least.
    pub async fn confirm_leadership(&self, deadline: Instant) -> Result<u64, ReadError> {
        let asked_at = Instant::now();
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
            self.heard_since(asked_at, term).await?;
            Ok(index)
        };
        tokio::time::timeout_at(deadline, confirm)
            .await
            .unwrap_or(Err(ReadError::NoQuorum))
    }

    /// Waits until a quorum has taken what this node sent as the leader of `term` after `moment`. openraft
    /// has seen to that, but dates answers too late at times: see [`Promises`](crate::transport::Promises).
    async fn heard_since(&self, moment: Instant, term: u64) -> Result<(), ReadError> {
        let configs = || {
            let metrics = self.inner.metrics.borrow_watched();
            let membership = metrics.membership_config.membership();
            membership.get_joint_config().clone()
        };
        let leader = (self.inner.node, term);
        let heard = self.inner.promises.of_quorum_after(moment, leader, configs);
        // A heartbeat is on the way. A node that is not heard for a lease does not lead.
        let heard = tokio::time::timeout(self.inner.lease, heard).await;
        heard.map_err(|_| ReadError::NoQuorum)
    }
}

/// openraft takes a wait of zero for "use the lease".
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
