//! The interface through which requests enter a session.

use std::sync::Arc;
use std::time::Duration;

use parking_lot::Mutex;
use squorum_proto::queue::Receive;
use squorum_proto::queue::command::Operation;
use tokio::sync::{mpsc, oneshot};
use tokio::task::JoinHandle;
use tokio::time::{Instant, sleep_until};

use super::held::HeldRequests;
use super::notifier::QueueNotifier;
use super::request_queues::PerClass;
use crate::error::unavailable;
use crate::requests::request::{Reply, Request, RequestOptions};
use crate::requests::settlement::Settlements;
use crate::restore_fence::RestoreFence;

/// Delay before an operation fails during a restore. It keeps workers from retrying in a busy loop.
const RESTORING_PAUSE: Duration = Duration::from_millis(200);

/// An operation, and the way in which the session proposes it.
#[derive(Debug)]
pub struct Proposal {
    pub(crate) operation: Operation,
    pub(crate) options: RequestOptions,
    pub(crate) shared_entry: SharedEntry,
}

impl From<Operation> for Proposal {
    fn from(operation: Operation) -> Proposal {
        Proposal {
            operation,
            options: RequestOptions::default(),
            shared_entry: SharedEntry::None,
        }
    }
}

/// Specifies which other operations must be in the same log entry as an operation. See ADR 29.
#[derive(Debug)]
pub(crate) enum SharedEntry {
    None,
    /// These receives are executed after the operation.
    WithReceives(Vec<(Receive, oneshot::Sender<Reply>)>),
    /// The operation waits for the next send if one is due soon.
    WithNextSend,
}

/// The measurements of the session's [pacer](crate::proposals::pacer).
#[derive(Clone, Copy, Debug, Default)]
pub struct Pacing {
    pub round: Duration,
    pub gap: Duration,
    pub(super) wire: Duration,
}

impl Pacing {
    pub(crate) fn is_mostly_wire(self) -> bool {
        2 * self.wire > self.round
    }
}

/// A handle for submitting operations to one shard. Cheap to clone.
#[derive(Clone, Debug)]
pub struct SessionHandle {
    pub(super) requests: PerClass<mpsc::Sender<Request>>,
    pub(super) notifier: Arc<QueueNotifier>,
    pub(super) held: Arc<Mutex<HeldRequests<Request>>>,
    pub(super) pacing: Arc<Mutex<Pacing>>,
    pub(super) settlements: Arc<Settlements>,
    pub(super) fence: RestoreFence,
}

impl SessionHandle {
    pub(crate) fn pacing(&self) -> Pacing {
        *self.pacing.lock()
    }

    /// Waits until the shard has learned which receives reached their clients.
    pub(crate) async fn settled(&self) {
        self.settlements.settled().await;
    }

    /// Proposes an operation and returns its outcome once it has been applied.
    ///
    /// Dropping the future does not cancel the operation. However, a receive is undone if the future
    /// is dropped or fails.
    pub async fn propose(&self, proposal: impl Into<Proposal>) -> Reply {
        let Proposal {
            operation,
            options,
            shared_entry,
        } = proposal.into();
        let restore_number = match (self.fence.number(), &operation) {
            (Ok(number), _) => number,
            (Err(_), Operation::Restore(_) | Operation::RaiseFeatureLevel(_)) => 0,
            (Err(error), _) => {
                Box::pin(tokio::time::sleep(RESTORING_PAUSE)).await;
                return Err(error.into());
            }
        };
        let (reply, response) = oneshot::channel();
        let mut request = Request {
            options,
            ..Request::new(operation, restore_number, reply)
        };
        let mut timer = None;
        match shared_entry {
            SharedEntry::None => self.enqueue(request).await,
            SharedEntry::WithReceives(receives) => {
                request
                    .companions
                    .extend(receives.into_iter().map(|(receive, reply)| {
                        Request::new(Operation::Receive(receive), restore_number, reply)
                    }));
                self.enqueue(request).await;
            }
            SharedEntry::WithNextSend => timer = Box::pin(self.hold(request)).await,
        }
        let reply = response.await.unwrap_or_else(|_| stopping());
        if let Some(timer) = timer {
            timer.abort();
        }
        reply
    }

    /// Queues a request. If the session has stopped, the request is dropped without a reply.
    async fn enqueue(&self, mut request: Request) {
        let queue = self.requests.for_operation(&request.operation);
        let Ok(slot) = queue.reserve().await else {
            return;
        };
        if let Operation::Send(_) = request.operation
            && queue.same_channel(&self.requests.ordinary)
        {
            let held = self.held.lock().take_for_send(Instant::now());
            request.companions.splice(..0, held);
        }
        slot.send(request);
        self.notifier
            .notify_if_reached(queue.max_capacity() - queue.capacity());
    }

    /// Offers `request` to the next send, or queues it if no send is due.
    ///
    /// Returns the task that queues the request if the send is late. This is a separate task because
    /// it must also run if the caller stops waiting.
    async fn hold(&self, request: Request) -> Option<JoinHandle<()>> {
        let held = self.held.lock().hold(request, Instant::now());
        match held {
            Ok(deadline) => Some(tokio::spawn(self.clone().enqueue_overdue(deadline))),
            Err(request) => {
                self.enqueue(request).await;
                None
            }
        }
    }

    async fn enqueue_overdue(self, deadline: Instant) {
        sleep_until(deadline).await;
        let mut overdue = self.held.lock().take_overdue(deadline).into_iter();
        // Queue all requests in one step, because the reply to one of them aborts this task.
        if let Some(mut first) = overdue.next() {
            first.companions.extend(overdue);
            self.enqueue(first).await;
        }
    }
}

fn stopping() -> Reply {
    Err(unavailable("node is stopping").into())
}

#[cfg(test)]
mod tests {
    #![allow(clippy::unwrap_used)]
    use futures::FutureExt;
    use squorum_proto::queue::Delete;

    use super::*;
    use crate::shards::session::request_queues::request_queues;

    #[tokio::test(start_paused = true)]
    async fn held_deletes_are_queued_after_their_clients_disconnect() {
        let mut held = HeldRequests::new(Instant::now());
        for _ in 0..100 {
            held.take_for_send(Instant::now());
        }
        let (requests, mut queues) = request_queues();
        let handle = SessionHandle {
            requests,
            notifier: Arc::default(),
            held: Arc::new(Mutex::new(held)),
            pacing: Arc::default(),
            settlements: Arc::default(),
            fence: RestoreFence::default(),
        };
        for _ in 0..3 {
            let delete = Operation::Delete(Delete::default());
            let reply = handle.propose(Proposal {
                shared_entry: SharedEntry::WithNextSend,
                ..delete.into()
            });
            assert!(reply.now_or_never().is_none());
        }
        assert!(queues.ordinary.is_empty());

        tokio::time::sleep(Duration::from_millis(25)).await;
        assert_eq!(queues.ordinary.try_recv().unwrap().companions.len(), 2);
        assert!(queues.ordinary.is_empty());
    }
}
