//! What becomes of an operation, and what that means to a client.

use squorum_proto::queue::RejectionReason;
use squorum_proto::queue::outcome::Kind;
use squorum_queue::StoredMessage;
use squorum_types::service::ServiceError;
use thiserror::Error;

use super::request::OpenReceive;
use crate::error::{internal, unavailable};

/// An outcome with what belongs to it.
#[derive(Debug)]
pub(crate) struct CommandResult {
    /// A session answers a refusal as an [`OperationError`].
    pub(crate) kind: Kind,
    pub(crate) messages: Vec<StoredMessage>,
    /// It has sent messages to other shards.
    pub(crate) moved: bool,
    /// Gives the messages back when dropped. The session adds it to the outcome of a receive.
    pub(crate) receive: Option<OpenReceive>,
}

impl CommandResult {
    pub(super) fn rejection(&self) -> Option<RejectionReason> {
        match &self.kind {
            Kind::Rejected(rejected) => Some(rejected.rejection()),
            _ => None,
        }
    }
}

/// Why an operation has no outcome to work with.
#[derive(Debug, Error)]
pub(crate) enum OperationError {
    #[error("shard refused: {0:?}")]
    Rejected(RejectionReason),
    /// A fresh receive was not proposed. A replica that has applied the log up to `log_index` sees why.
    #[error("partition has nothing to receive")]
    NothingThere { log_index: u64 },
    /// The operation may have been applied, or may yet be.
    #[error(transparent)]
    Failed(#[from] ServiceError),
}

/// For callers who have no cure.
impl From<OperationError> for ServiceError {
    fn from(error: OperationError) -> ServiceError {
        let rejection = match error {
            OperationError::Rejected(rejection) => rejection,
            OperationError::NothingThere { .. } => return internal(&error.to_string()),
            OperationError::Failed(error) => return error,
        };
        match rejection {
            RejectionReason::VersionUnknown | RejectionReason::VersionOld => {
                unavailable("shard has another version of the queue")
            }
            RejectionReason::WindowFull | RejectionReason::OutboxFull => ServiceError::Throttled,
            RejectionReason::QueueDropped => ServiceError::QueueDoesNotExist,
            RejectionReason::OverLimit => ServiceError::OverLimit,
            RejectionReason::AttemptNotRetryable => ServiceError::AttemptNotRetryable,
            RejectionReason::Session => unavailable("outcome is unknown"),
            RejectionReason::Malformed | RejectionReason::Unspecified => {
                internal("shard does not understand the operation")
            }
        }
    }
}

/// An outcome of another kind than the operation has.
pub(crate) fn unexpected(kind: &Kind) -> ServiceError {
    internal(&format!("shard answered {kind:?}"))
}
