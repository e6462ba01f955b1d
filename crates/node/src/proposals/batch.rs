//! The batches that a gateway sends to a shard's leader, and the leader's responses.

use squorum_proto::gateway::SubmitRequest;
use squorum_types::NodeId;
use thiserror::Error;

use crate::requests::outcome::CommandResult;

/// A batch of commands from one gateway session. The same type is used whether the leader is local
/// or remote.
pub(crate) type Batch = SubmitRequest;

/// The leader's response to one command.
#[derive(Debug)]
pub enum CommandResponse {
    Applied(CommandResult),
    /// The receive was applied, but its messages did not fit in the response. The gateway can fetch
    /// them by resubmitting the command with the same sequence number.
    Omitted,
    /// The partition has no messages available, so the leader responded to the receive without
    /// writing it to the log.
    NoMessages {
        /// A log index at which the partition had no messages available. A replica that has applied
        /// the log up to this index will see the same state.
        log_index: u64,
    },
}

impl CommandResponse {
    pub(crate) fn is_applied(&self) -> bool {
        matches!(self, CommandResponse::Applied(_) | CommandResponse::Omitted)
    }
}

/// The responses to a batch, in the same order as its commands.
pub(crate) type SubmittedBatch = Result<Vec<CommandResponse>, SubmitError>;

#[derive(Clone, Copy, Debug, PartialEq, Eq, Error)]
pub enum SubmitError {
    /// The node is not the leader, so nothing was proposed.
    #[error("the node is not the leader")]
    NotLeader { leader: Option<NodeId> },
    /// The commands may have been applied already, or may still be applied later.
    #[error("the outcome is unknown")]
    OutcomeUnknown,
    /// The Raft group has stopped on this node. Nothing was proposed, and retrying on this node
    /// will not help.
    #[error("the Raft group has stopped")]
    Stopped,
}
