//! Defines the requests that wait in a session's queue, and a guard that undoes a receive if its
//! messages never reach the client.

use std::sync::Arc;

use parking_lot::Mutex;
use squorum_proto::queue::Release;
use squorum_proto::queue::command::Operation;
use squorum_shares::Share;
use squorum_types::PartitionId;
use squorum_types::service::PendingReceive;
use tokio::sync::{mpsc, oneshot};

use super::numbers::{OpenNumber, SequenceNumbers};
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

/// A receive whose messages have not reached the client yet. Dropping it without calling
/// [`confirm`](Self::confirm) undoes the receive.
#[derive(Debug)]
pub(crate) struct OpenReceive {
    pub(crate) number: Option<OpenNumber>,
    /// The channel on which to request that the receive be undone.
    ///
    /// The channel is unbounded because we send from a destructor, which cannot wait. Its length is
    /// still limited by the number of receives that the gateway admits.
    pub(crate) releases: mpsc::UnboundedSender<PendingRelease>,
}

/// A request to undo a receive. The shard needs the receive's outcome in order to undo it, so this
/// request keeps the receive's sequence number open until the undo is complete.
#[derive(Debug)]
pub(crate) struct PendingRelease {
    pub(crate) number: OpenNumber,
}

impl OpenReceive {
    fn release(&mut self) {
        if let Some(number) = self.number.take() {
            // The channel is only closed during shutdown. In that case the receive is not undone,
            // and its messages reappear when their visibility timeout expires.
            let _ = self.releases.send(PendingRelease { number });
        }
    }
}

impl PendingReceive for OpenReceive {
    fn confirm(mut self: Box<Self>) {
        self.number = None;
    }

    fn undo(mut self: Box<Self>) {
        self.release();
    }
}

impl Drop for OpenReceive {
    fn drop(&mut self) {
        self.release();
    }
}

impl PendingRelease {
    pub(crate) fn operation(&self) -> Operation {
        Operation::Release(Release {
            receive_number: self.number.number,
        })
    }

    /// Returns `true` if the receive belongs to the session that owns `numbers`.
    pub(crate) fn is_of(&self, numbers: &Arc<Mutex<SequenceNumbers>>) -> bool {
        Arc::ptr_eq(&self.number.numbers, numbers)
    }
}
