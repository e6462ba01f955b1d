//! The results of shard operations and their conversion to client-facing errors.

use squorum_proto::queue::RejectionReason;
use squorum_proto::queue::outcome::Kind;
use squorum_queue::StoredMessage;
use squorum_types::service::ServiceError;
use thiserror::Error;

use super::settlement::OpenReceive;
use crate::error::{internal, unavailable};
use crate::restore_fence::RestoreFence;

/// The outcome of a command, together with any messages that it returned.
#[derive(Debug)]
pub struct CommandResult {
    /// The outcome. The session converts rejections into an [`OperationError`] before returning the
    /// result.
    pub kind: Kind,
    pub(crate) messages: Vec<StoredMessage>,
    /// Whether the command transferred messages to other shards.
    pub(crate) moved: bool,
    /// A guard that returns the messages to the queue when dropped. The session sets this field for
    /// receives.
    pub(crate) receive: Option<OpenReceive>,
}

impl CommandResult {
    pub(crate) fn rejection(&self) -> Option<RejectionReason> {
        match &self.kind {
            Kind::Rejected(rejected) => Some(rejected.rejection()),
            _ => None,
        }
    }
}

/// The reason that a shard operation did not produce a result.
#[derive(Debug, Error)]
pub enum OperationError {
    #[error("the shard rejected the operation: {}", .0.as_str_name())]
    Rejected(RejectionReason),
    /// The leader did not write the receive to the log, because the partition had no messages
    /// available at `log_index`.
    #[error("the partition has no messages available")]
    NoMessages { log_index: u64 },
    /// The operation failed, but it may have been applied already or may still be applied later.
    #[error(transparent)]
    Failed(#[from] ServiceError),
}

/// Converts the error into a response for the client. Callers use this when they cannot recover
/// from the error themselves.
impl From<OperationError> for ServiceError {
    fn from(error: OperationError) -> ServiceError {
        let rejection = match error {
            OperationError::Rejected(rejection) => rejection,
            OperationError::NoMessages { .. } => return internal(&error.to_string()),
            OperationError::Failed(error) => return error,
        };
        match rejection {
            RejectionReason::VersionUnknown | RejectionReason::VersionOld => {
                unavailable("the shard has a different version of the queue's settings")
            }
            RejectionReason::WindowFull | RejectionReason::OutboxFull => ServiceError::Throttled,
            RejectionReason::QueueDropped => ServiceError::QueueDoesNotExist,
            RejectionReason::OverLimit => ServiceError::OverLimit,
            RejectionReason::AttemptNotRetryable => ServiceError::AttemptNotRetryable,
            RejectionReason::Restoring => unavailable(RestoreFence::REASON),
            RejectionReason::NameConflict => unavailable("the schedule was changed concurrently"),
            RejectionReason::Session => unavailable("the outcome of the request is unknown"),
            RejectionReason::Malformed | RejectionReason::Unspecified => {
                internal("the shard rejected the operation as malformed")
            }
        }
    }
}

/// Builds the error to return when a shard responds to an operation with the wrong kind of outcome.
pub fn unexpected(kind: &Kind) -> ServiceError {
    tracing::debug!(?kind, "unexpected outcome from a shard");
    internal("the shard returned an outcome that does not match the operation")
}
