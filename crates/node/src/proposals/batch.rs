//! What goes from a gateway to a shard's leader, and what comes back.

use squorum_proto::gateway::SubmitRequest;
use squorum_types::NodeId;
use thiserror::Error;

use super::outcome::CommandResult;

/// Commands of one gateway's session, in the same form for a leader on this node and on another.
pub(crate) type Batch = SubmitRequest;

/// What became of one command.
#[derive(Debug)]
pub(crate) enum Submitted {
    Applied(CommandResult),
    /// A receive that was applied, whose messages did not fit into the answer. Asked again under its
    /// number, it brings them.
    LeftOut,
    /// A fresh receive that was not proposed.
    NothingThere {
        /// A replica that has applied the shard's log up to here sees that there is nothing.
        log_index: u64,
    },
}

impl Submitted {
    pub(crate) fn is_applied(&self) -> bool {
        matches!(self, Submitted::Applied(_) | Submitted::LeftOut)
    }
}

/// In the order of the batch's commands.
pub(crate) type SubmittedBatch = Result<Vec<Submitted>, SubmitError>;

#[derive(Clone, Copy, Debug, PartialEq, Eq, Error)]
pub(crate) enum SubmitError {
    /// Nothing was proposed.
    #[error("the node does not lead the shard")]
    NotLeader { leader: Option<NodeId> },
    /// The commands may have been applied, or may yet be.
    #[error("the outcome is unknown")]
    OutcomeUnknown,
    /// Nothing was proposed, nor will it be by this node.
    #[error("the group has stopped")]
    Stopped,
}
