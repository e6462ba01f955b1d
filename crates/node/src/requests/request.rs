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
    pub(crate) terms: RequestOptions,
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
            terms: RequestOptions::default(),
            companions: Vec::new(),
        }
    }
}

/// Data that accompanies an operation but is not written to the log.
#[derive(Clone, Debug, Default)]
pub struct RequestOptions {
    /// The permit that counts this operation against the gateway's capacity. It is held for as long
    /// as the request exists, even if the caller has stopped waiting.
    #[expect(
        dead_code,
        reason = "the field is never read, but dropping it would release its permits"
    )]
    pub(crate) admission: Option<Admission>,
    /// If set, the leader proposes this receive only if the given partition has messages available.
    pub(crate) fresh: Option<PartitionId>,
}

/// A capacity permit that is shared by all operations of one client request.
pub(crate) type Admission = Arc<Share>;

pub(crate) type Reply = Result<CommandResult, OperationError>;
