use std::error::Error as _;
use std::future::Future;
use std::time::Duration;

use squorum_types::NodeId;
use thiserror::Error;
use tonic::{Code, Response, Status};

use crate::connection::Connection;
use crate::error::ConnectError;
use crate::response_headers;

/// An error returned by an RPC to a peer.
#[derive(Debug, Clone, Error)]
pub enum CallError {
    /// The peer responded with an error status.
    #[error("request rejected (gRPC status {}): {message}", i32::from(*code))]
    Rejected { code: Code, message: String },

    /// The peer reported that `node` was removed from the cluster.
    #[error("request rejected: node {node} was removed from the cluster")]
    Removed { node: NodeId },

    /// The RPC failed with an error status, but we cannot tell whether the peer sent it.
    ///
    /// The status may come from a proxy, from another service at the peer's address, or from the
    /// local client when a response is truncated.
    #[error("received an error that may not have come from the peer (gRPC status {}): {message}", i32::from(*code))]
    UnknownSender { code: Code, message: String },

    /// The response came from a process that has the expected node ID, but whose identity has not
    /// been verified.
    #[error("{}", ConnectError::UnadmittedIncarnation)]
    UnadmittedIncarnation,

    #[error("unreachable: {reason}")]
    Unreachable {
        reason: String,
        may_have_been_processed: bool,
    },

    #[error("no response within {} ms", timeout.as_millis())]
    TimedOut { timeout: Duration },
}

impl CallError {
    /// Returns `true` if the error reports that `node` was removed from the cluster.
    pub fn reports_removal_of(&self, node: NodeId) -> bool {
        matches!(self, CallError::Removed { node: removed } if *removed == node)
    }

    /// Returns `true` if the connection is broken and must be replaced.
    pub fn is_connection_failure(&self) -> bool {
        match self {
            CallError::Rejected { .. }
            | CallError::Removed { .. }
            | CallError::UnknownSender { .. }
            | CallError::UnadmittedIncarnation
            | CallError::TimedOut { .. } => false,
            CallError::Unreachable {
                may_have_been_processed,
                ..
            } => *may_have_been_processed,
        }
    }

    /// Returns `true` if the peer may have executed the request.
    ///
    /// An error status from the peer is assumed to mean that the request had no effect, unless the
    /// status reports an oversized response. Individual services may define further exceptions.
    pub fn may_have_been_processed(&self) -> bool {
        match self {
            CallError::Rejected { code, .. } => *code == Code::OutOfRange,
            CallError::Removed { .. } => false,
            CallError::UnknownSender { .. } | CallError::UnadmittedIncarnation => true,
            CallError::Unreachable {
                may_have_been_processed,
                ..
            } => *may_have_been_processed,
            CallError::TimedOut { .. } => true,
        }
    }
}

/// Classifies a tonic status, which represents either an error response or a connection failure.
impl From<Status> for CallError {
    fn from(status: Status) -> CallError {
        // tonic only attaches a source error to a status that it created locally. A status without
        // one was decoded from a response.
        let Some(source) = status.source() else {
            let (code, message) = (status.code(), status.message().to_owned());
            return match response_headers::removed(&status) {
                Some(node) => CallError::Removed { node },
                None if response_headers::is_from_peer(&status) => {
                    CallError::Rejected { code, message }
                }
                None => CallError::UnknownSender { code, message },
            };
        };
        let connect = std::iter::successors(Some(source), |&error| error.source())
            .find_map(|error| error.downcast_ref::<ConnectError>());
        if let Some(ConnectError::UnadmittedIncarnation) = connect {
            return CallError::UnadmittedIncarnation;
        }
        CallError::Unreachable {
            reason: connect.map_or_else(|| status.message().to_owned(), ToString::to_string),
            may_have_been_processed: connect.is_none_or(ConnectError::may_have_been_processed),
        }
    }
}

/// Runs `rpc` on `connection` with a timeout.
///
/// A connection that breaks is replaced. A timeout leaves the connection open, because other calls
/// share it and keep-alive pings detect whether it is dead.
pub async fn call<T>(
    connection: &Connection,
    timeout: Duration,
    rpc: impl Future<Output = Result<Response<T>, Status>>,
) -> Result<T, CallError> {
    let generation = connection.generation();
    let Ok(result) = tokio::time::timeout(timeout, rpc).await else {
        return Err(CallError::TimedOut { timeout });
    };
    let error = match result {
        Ok(response) => return Ok(response.into_inner()),
        Err(status) => CallError::from(status),
    };
    if error.is_connection_failure() {
        connection.failed(generation);
    }
    Err(error)
}
