//! Defines the requests that wait in a session's queue.

use std::sync::Arc;

use squorum_proto::queue::command::Operation;
use squorum_shares::Share;
use squorum_types::PartitionId;
use tokio::sync::oneshot;

use super::outcome::{CommandResult, OperationError};

/// An operation and the channel on which its outcome is returned.
#[derive(Debug)]
pub(crate) struct Request {
    pub(crate) operation: Operation,
    /// See [`RestoreFence`](crate::restore_fence::RestoreFence).
    pub(crate) restore_number: u32,
    pub(crate) reply: oneshot::Sender<Reply>,
    pub(crate) options: RequestOptions,
    /// Requests that follow this one in the same batch.
    pub(crate) companions: Vec<Request>,
}

impl Request {
    pub(crate) fn new(
        operation: Operation,
        restore_number: u32,
        reply: oneshot::Sender<Reply>,
    ) -> Request {
        Request {
            operation,
            restore_number,
            reply,
            options: RequestOptions::default(),
            companions: Vec::new(),
        }
    }
}

/// Data that accompanies an operation but is not written to the log.
#[derive(Clone, Debug, Default)]
pub(crate) struct RequestOptions {
    /// The memory that the client's request has reserved. It stays reserved for as long as the
    /// operation is pending, even if the caller has stopped waiting.
    pub(crate) memory: Option<Arc<Share>>,
    /// If set, the leader proposes this receive only if the given partition has messages available.
    pub(crate) skip_if_empty: Option<PartitionId>,
}

pub(crate) type Reply = Result<CommandResult, OperationError>;
