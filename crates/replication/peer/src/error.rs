use std::io;
use std::sync::Arc;

use squorum_types::NodeId;
use thiserror::Error;

/// An error returned when a connection to a peer cannot be created.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Error)]
pub enum PeerError {
    #[error("the address of node {0} is unknown")]
    UnknownNode(NodeId),
}

/// An error returned when a request to a peer produces no usable response.
#[derive(Debug, Clone, Error)]
pub enum ConnectError {
    /// No connection was attempted, because the backoff after the last failure has not expired.
    #[error("waiting to reconnect after a recent connection failure")]
    BackingOff,

    #[error("could not connect: {0}")]
    Dial(Arc<io::Error>),

    /// The peer closed the connection before the request was sent.
    #[error("the connection closed before the request was sent")]
    NotSent,

    #[error("too many requests are in flight on this connection")]
    Busy,

    /// The connection failed after all or part of the request was sent.
    #[error("connection lost: {0}")]
    Broken(Arc<hyper::Error>),

    /// The response came from a process that has not been admitted as this member.
    #[error(
        "the identity of the responding node has not been verified; it may have just \
         restarted, or it may be running from a copy of a member's data directory"
    )]
    UnadmittedIncarnation,
}

impl ConnectError {
    /// Returns `true` if the peer may have executed the request.
    pub fn may_have_been_processed(&self) -> bool {
        matches!(
            self,
            ConnectError::Broken(_) | ConnectError::UnadmittedIncarnation
        )
    }
}
