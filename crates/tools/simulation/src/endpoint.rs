//! The channel that simulated clients use to call a node.
//!
//! Each call is sent as a message to the node's process, which may crash before it responds.

use std::fmt;
use std::future::Future;
use std::sync::Arc;
use std::time::Duration;

use parking_lot::Mutex;
use tokio::sync::{mpsc, oneshot};
use tokio::time::timeout;

/// Maximum number of queued calls. Further calls are rejected.
const CALLS_MAX: usize = 256;

/// A handle for calling whichever process is currently running on a machine. Clones refer to the
/// same endpoint.
pub(crate) struct Endpoint<C> {
    slot: Arc<Mutex<Option<mpsc::Sender<C>>>>,
}

/// The result of a call.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum CallResult<T> {
    Response(T),
    /// The call was not accepted and had no effect.
    Rejected,
    /// The process crashed before it responded.
    Crashed,
    /// The process did not respond before the timeout.
    TimedOut,
}

impl<C> Endpoint<C> {
    /// Connects a newly started process to this endpoint. All future calls are delivered to the
    /// returned receiver.
    pub(crate) fn open(&self) -> mpsc::Receiver<C> {
        let (sender, receiver) = mpsc::channel(CALLS_MAX);
        *self.slot.lock() = Some(sender);
        receiver
    }

    /// Sends a call and waits for the response.
    ///
    /// The `make` closure builds the call. It is passed the channel on which the node should
    /// respond.
    pub(crate) async fn call<T>(
        &self,
        time_limit: Duration,
        make: impl FnOnce(oneshot::Sender<T>) -> C,
    ) -> CallResult<T> {
        let (respond, answered) = oneshot::channel();
        let call = make(respond);
        let sent = match &*self.slot.lock() {
            Some(sender) => sender.try_send(call).is_ok(),
            None => false,
        };
        if !sent {
            return CallResult::Rejected;
        }
        match timeout(time_limit, answered).await {
            Ok(Ok(respond)) => CallResult::Response(respond),
            Ok(Err(_)) => CallResult::Crashed,
            Err(_) => CallResult::TimedOut,
        }
    }
}

/// Runs `work` and sends its result to the client. Cancels the work if the client stops waiting.
pub(crate) async fn respond<T>(mut to: oneshot::Sender<T>, work: impl Future<Output = T>) {
    tokio::select! {
        biased;
        result = work => {
            // Ignore the error if the client has just stopped waiting.
            let _ = to.send(result);
        }
        () = to.closed() => {}
    }
}

impl<C> Default for Endpoint<C> {
    fn default() -> Self {
        Endpoint {
            slot: Arc::default(),
        }
    }
}

impl<C> Clone for Endpoint<C> {
    fn clone(&self) -> Self {
        Endpoint {
            slot: Arc::clone(&self.slot),
        }
    }
}

impl<C> fmt::Debug for Endpoint<C> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Endpoint").finish_non_exhaustive()
    }
}
