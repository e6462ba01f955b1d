use std::future::Future;
use std::sync::Arc;

use futures::FutureExt;
use futures::future::{Either, select};
use openraft::async_runtime::watch::WatchReceiver;
use openraft::errors::ClientWriteError;
use openraft::raft::ClientWriteResult;
use squorum_types::NodeId;
use tokio::sync::{oneshot, watch};

use super::{Group, Leadership, RaftGroup};
use crate::entry_buffer::EntryBuffer;
use crate::error::{ProposeError, UnknownReason};
use crate::raft_types::{ProposalResponder, TypeConfig};

type WriteResult = oneshot::Receiver<ClientWriteResult<TypeConfig>>;

impl<O: Send + 'static> Group<O> {
    /// Proposes an entry.
    ///
    /// The entry is submitted immediately, before the returned future is polled, so entries from
    /// the same caller appear in the log in call order. Dropping the future does not cancel the
    /// proposal.
    ///
    /// The future resolves when this node has applied the entry or can no longer determine its
    /// outcome.
    pub fn propose<E: Into<EntryBuffer>>(
        &self,
        entry: E,
    ) -> impl Future<Output = Result<O, ProposeError>> + Send + use<O, E> {
        // We stop waiting for the outcome if a new term starts, so record the current term before
        // proposing.
        let leadership = self.inner.leadership.clone();
        let term = leadership.borrow().term;
        let receiver = self.enqueue(entry.into());
        async move { outcome(receiver?, leadership, term).await }
    }
}

impl RaftGroup {
    fn enqueue(&self, entry: EntryBuffer) -> Result<WriteResult, ProposeError> {
        let (bytes, limit_bytes) = (entry.len(), self.inner.entry_bytes_max);
        if bytes > limit_bytes {
            return Err(ProposeError::TooLarge { bytes, limit_bytes });
        }
        let permit = Arc::clone(&self.inner.proposals)
            .try_acquire_owned()
            .map_err(|_| ProposeError::Overloaded)?;
        let (sender, receiver) = oneshot::channel();
        let responder = ProposalResponder { sender, permit };
        let write = self
            .inner
            .raft
            .client_write_ff(entry.into_command(), Some(responder));
        // Sending to the Raft core never has to wait, because the semaphore prevents proposals from
        // filling more than half of the channel. Use `unconstrained` so that Tokio's cooperative
        // scheduling does not force a yield either.
        match tokio::task::unconstrained(write).now_or_never() {
            Some(Ok(())) => Ok(receiver),
            Some(Err(_)) => Err(ProposeError::Stopped),
            None if self.inner.metrics.borrow_watched().running_state.is_err() => {
                Err(ProposeError::Stopped)
            }
            None => Err(ProposeError::Overloaded),
        }
    }
}

/// Waits for the result of a proposal, or until a new term starts. A deposed leader might otherwise
/// wait forever, because it may never learn whether the entry was committed.
async fn outcome<O: 'static>(
    receiver: WriteResult,
    mut leadership: watch::Receiver<Leadership>,
    term: u64,
) -> Result<O, ProposeError> {
    let unknown = |reason| ProposeError::OutcomeUnknown { reason };
    let deposed = std::pin::pin!(leadership.wait_for(|leadership| leadership.term > term));
    let (receiver, deposed) = match select(receiver, deposed).await {
        Either::Left((receiver, _)) => (Some(receiver), None),
        Either::Right((deposed, receiver)) => (receiver.now_or_never(), Some(deposed.is_ok())),
    };
    match (receiver, deposed) {
        (Some(Ok(Ok(response))), _) => response
            .data
            .take()
            .ok_or(unknown(UnknownReason::NoOutcome)),
        (Some(Ok(Err(error))), _) => Err(from_write_error(error)),
        (None, Some(true)) => Err(unknown(UnknownReason::HigherTerm)),
        // The core has dropped the proposal or has stopped.
        (Some(Err(_)), _) | (None, _) => Err(unknown(UnknownReason::Stopped)),
    }
}

/// Converts an openraft write error. The result is `NotLeader` only if openraft rejected the entry
/// before appending it.
fn from_write_error(error: ClientWriteError<TypeConfig>) -> ProposeError {
    match error {
        ClientWriteError::ForwardToLeader(forward) => ProposeError::NotLeader {
            leader: forward.leader_id.map(NodeId),
        },
        ClientWriteError::LogEntryDiscarded(_) => ProposeError::OutcomeUnknown {
            reason: UnknownReason::Discarded,
        },
        // openraft only returns these errors for kinds of request that `propose` never sends. If
        // one does occur, treat the outcome as unknown.
        ClientWriteError::ChangeMembershipError(_) | ClientWriteError::PreconditionFailed(_) => {
            ProposeError::OutcomeUnknown {
                reason: UnknownReason::NoOutcome,
            }
        }
    }
}

#[cfg(test)]
mod tests {
    #![allow(clippy::unwrap_used)]

    use openraft::errors::{ForwardReason, ForwardToLeader};
    use openraft::raft::ClientWriteResponse;

    use super::*;
    use crate::raft_types::{Reply, log_id};

    fn forward(leader_id: Option<u64>, reason: ForwardReason) -> ForwardToLeader<TypeConfig> {
        ForwardToLeader {
            leader_id,
            leader_node: None,
            reason,
        }
    }

    fn unknown<O>(reason: UnknownReason) -> Result<O, ProposeError> {
        Err(ProposeError::OutcomeUnknown { reason })
    }

    #[test]
    fn not_leader_is_only_returned_for_entries_that_were_never_appended() {
        let not_leader = |leader| ProposeError::NotLeader { leader };
        let rejected = |forward| from_write_error(ClientWriteError::ForwardToLeader(forward));
        let rejection = rejected(forward(Some(5), ForwardReason::NotLeader));
        assert_eq!(rejection, not_leader(Some(NodeId(5))));
        let rejection = rejected(forward(None, ForwardReason::LeaseExpired));
        assert_eq!(rejection, not_leader(None));
        // When an entry is discarded, openraft's error also names the new leader. We must not
        // convert this error to `NotLeader`, which would tell the caller that the entry was never
        // appended. In fact, the entry may still be committed.
        let discarded = forward(Some(5), ForwardReason::NotLeader);
        let error = from_write_error(ClientWriteError::LogEntryDiscarded(discarded));
        assert_eq!(Err(error), unknown::<()>(UnknownReason::Discarded));
    }

    #[tokio::test]
    async fn a_higher_term_ends_the_wait() {
        let (watch, leadership) = watch::channel(Leadership {
            term: 3,
            ..Leadership::default()
        });
        let (sender, receiver) = oneshot::channel();
        let mut wait = std::pin::pin!(outcome::<()>(receiver, leadership.clone(), 3));
        assert_eq!(wait.as_mut().now_or_never(), None);
        watch.send_modify(|leadership| leadership.leader = None);
        assert_eq!(wait.as_mut().now_or_never(), None);
        watch.send_modify(|leadership| leadership.term = 4);
        assert_eq!(
            wait.now_or_never(),
            Some(unknown(UnknownReason::HigherTerm))
        );

        // A response that has already arrived takes precedence over the term change.
        let (response_sender, receiver) = oneshot::channel();
        let response = ClientWriteResponse {
            log_id: log_id(3, 1),
            data: Reply::new(7_u32),
            membership: None,
        };
        assert!(response_sender.send(Ok(response)).is_ok());
        assert_eq!(outcome(receiver, leadership.clone(), 3).await, Ok(7_u32));

        // Simulate the group stopping. As in a real group, the response sender is dropped before
        // the leadership sender.
        let (dropped, receiver) = oneshot::channel();
        drop((dropped, watch));
        assert_eq!(
            outcome::<()>(receiver, leadership.clone(), 9).await,
            unknown(UnknownReason::Stopped)
        );
        let never = oneshot::channel();
        assert_eq!(
            outcome::<()>(never.1, leadership, 9).await,
            unknown(UnknownReason::Stopped)
        );
        drop((sender, never.0));
    }
}
