use std::error::Error as _;
use std::future::Future;
use std::time::Duration;

use squorum_types::NodeId;
use thiserror::Error;
use tonic::{Code, Response, Status};

use crate::answer;
use crate::connection::Connection;
use crate::error::ConnectError;

/// Why an RPC brought no answer.
#[derive(Debug, Clone, Error)]
pub enum CallError {
    /// The peer said no.
    #[error("refused ({code:?}): {message}")]
    Rejected { code: Code, message: String },

    /// A member says that `node` is no member any more.
    #[error("refused: node {node} was removed from the cluster")]
    Removed { node: NodeId },

    /// The refusal does not say that it is the peer's. It may come from a proxy in front of the peer, a
    /// service that has its address, this side of the connection when an answer ended early, or a node
    /// of the first release.
    #[error("no answer of the peer itself ({code:?}): {message}")]
    Unsigned { code: Code, message: String },

    /// The answer came under the node's name, but from another start than the one that counts here.
    #[error("{}", ConnectError::OtherStart)]
    OtherStart,

    #[error("unreachable: {reason}")]
    Unreachable {
        reason: String,
        may_have_been_processed: bool,
    },

    #[error("no answer within {} ms", timeout.as_millis())]
    TimedOut { timeout: Duration },
}

impl CallError {
    /// A member says that `node` was removed from the cluster.
    pub fn says_removed(&self, node: NodeId) -> bool {
        matches!(self, CallError::Removed { node: removed } if *removed == node)
    }

    /// The connection broke or does not work: the next caller needs another.
    pub fn is_of_connection(&self) -> bool {
        match self {
            CallError::Rejected { .. }
            | CallError::Removed { .. }
            | CallError::Unsigned { .. }
            | CallError::OtherStart => false,
            CallError::Unreachable {
                may_have_been_processed,
                ..
            } => *may_have_been_processed,
            CallError::TimedOut { .. } => true,
        }
    }

    /// Whether the peer may have done what it was asked for. A refusal counts as "nothing was done",
    /// unless an answer was refused for its size; the called service may define more.
    pub fn may_have_been_processed(&self) -> bool {
        match self {
            CallError::Rejected { code, .. } => *code == Code::OutOfRange,
            CallError::Removed { .. } => false,
            CallError::Unsigned { .. } | CallError::OtherStart => true,
            CallError::Unreachable {
                may_have_been_processed,
                ..
            } => *may_have_been_processed,
            CallError::TimedOut { .. } => true,
        }
    }
}

/// Reads what tonic made of an answer or a failure of the connection.
impl From<Status> for CallError {
    fn from(status: Status) -> CallError {
        // What was read from an answer has no source.
        let Some(source) = status.source() else {
            let (code, message) = (status.code(), status.message().to_owned());
            return match answer::removed(&status) {
                Some(node) => CallError::Removed { node },
                None if answer::is_signed(&status) => CallError::Rejected { code, message },
                None => CallError::Unsigned { code, message },
            };
        };
        let connect = std::iter::successors(Some(source), |&error| error.source())
            .find_map(|error| error.downcast_ref::<ConnectError>());
        if let Some(ConnectError::OtherStart) = connect {
            return CallError::OtherStart;
        }
        CallError::Unreachable {
            reason: connect.map_or_else(|| status.message().to_owned(), ToString::to_string),
            may_have_been_processed: connect.is_none_or(ConnectError::may_have_been_processed),
        }
    }
}

/// Runs an RPC of a client over `connection` under a deadline. If the connection breaks or the
/// deadline passes, the connection is replaced: a dead one must not starve those who come next.
pub async fn call<T>(
    connection: &Connection,
    timeout: Duration,
    rpc: impl Future<Output = Result<Response<T>, Status>>,
) -> Result<T, CallError> {
    let generation = connection.generation();
    let Ok(result) = tokio::time::timeout(timeout, rpc).await else {
        connection.failed(generation);
        return Err(CallError::TimedOut { timeout });
    };
    let error = match result {
        Ok(response) => return Ok(response.into_inner()),
        Err(status) => CallError::from(status),
    };
    if error.is_of_connection() {
        connection.failed(generation);
    }
    Err(error)
}
