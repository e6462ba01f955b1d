//! One operation on its way through the session.

use std::sync::Arc;

use parking_lot::Mutex;
use squorum_proto::queue::Release;
use squorum_proto::queue::command::Operation;
use squorum_types::PartitionId;
use squorum_types::service::PendingReceive;
use tokio::sync::{OwnedSemaphorePermit, mpsc, oneshot};

use super::numbers::{Numbers, OpenNumber};
use super::outcome::{CommandResult, OperationError};

/// An operation and who waits for its outcome.
#[derive(Debug)]
pub(crate) struct Request {
    pub(crate) operation: Operation,
    pub(crate) reply: oneshot::Sender<Reply>,
    pub(crate) terms: Terms,
}

/// What goes with an operation without coming to the log.
#[derive(Clone, Debug, Default)]
pub(crate) struct Terms {
    /// Its share of what may be on the way; kept as long as the request, even if nobody waits.
    #[expect(dead_code, reason = "held for its permits")]
    pub(crate) admission: Option<Admission>,
    /// A receive that the leader shall propose only if this partition has something for it.
    pub(crate) fresh: Option<PartitionId>,
}

/// Held by all parts of one call.
pub(crate) type Admission = Arc<OwnedSemaphorePermit>;

pub(crate) type Reply = Result<CommandResult, OperationError>;

/// A receive whose messages have not reached their client yet. Dropped without
/// [`confirm`](Self::confirm), it undoes the receive.
#[derive(Debug)]
pub(crate) struct OpenReceive {
    pub(crate) number: Option<OpenNumber>,
    /// Not bounded, because a destructor cannot wait; there are no more releases on their way than
    /// receives that were admitted.
    pub(crate) releases: mpsc::UnboundedSender<PendingRelease>,
}

/// A release on its way; keeps the receive's number open until it is done.
#[derive(Debug)]
pub(crate) struct PendingRelease {
    pub(crate) number: OpenNumber,
}

impl OpenReceive {
    fn release(&mut self) {
        if let Some(number) = self.number.take() {
            // Fails only when the node ends: then the visibility timeout runs.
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

    /// Whether the receive belongs to this session.
    pub(crate) fn is_of(&self, numbers: &Arc<Mutex<Numbers>>) -> bool {
        Arc::ptr_eq(&self.number.numbers, numbers)
    }
}
