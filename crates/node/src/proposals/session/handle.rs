//! The interface through which requests enter a session.

use std::sync::Arc;
use std::time::Duration;

use parking_lot::Mutex;
use squorum_proto::queue::Receive;
use squorum_proto::queue::command::Operation;
use tokio::sync::{mpsc, oneshot};
use tokio::time::{Instant, timeout_at};

use super::held::HeldRequests;
use super::notifier::QueueNotifier;
use super::request_queues::PerClass;
use crate::error::unavailable;
use crate::proposals::request::{Reply, Request, RequestOptions};
use crate::replicas::RestoreFence;

/// Delay before an operation fails during a restore. It keeps workers from retrying in a busy loop.
const RESTORING_PAUSE: Duration = Duration::from_millis(200);

/// Specifies which other operations must be in the same log entry as an operation.
#[derive(Debug)]
pub(crate) enum Sharing {
    None,
    /// These receives are executed after the operation.
    WithReceives(Vec<(Receive, oneshot::Sender<Reply>)>),
    /// The operation waits for the next send if one is due soon. If the caller stops waiting, the
    /// operation has no time limit for this.
    WithNextSend,
}

/// A handle for submitting operations to one shard. Cheap to clone.
#[derive(Clone, Debug)]
pub(crate) struct SessionHandle {
    pub(super) requests: PerClass<mpsc::Sender<Request>>,
    pub(super) notifier: Arc<QueueNotifier>,
    pub(super) held: Arc<Mutex<HeldRequests<Request>>>,
    pub(super) fence: RestoreFence,
}

impl SessionHandle {
    /// Proposes an operation and returns its outcome once it has been applied.
    ///
    /// Dropping the future does not cancel the operation. If the operation is a receive, it is
    /// undone afterwards.
    pub(crate) async fn propose(&self, operation: Operation) -> Reply {
        self.propose_with(operation, RequestOptions::default(), Sharing::None)
            .await
    }

    pub(crate) async fn propose_with(
        &self,
        operation: Operation,
        terms: RequestOptions,
        sharing: Sharing,
    ) -> Reply {
        let restore_number = match (self.fence.number(), &operation) {
            (Ok(number), _) => number,
            (Err(_), Operation::Restore(_) | Operation::RaiseFeatureLevel(_)) => 0,
            (Err(error), _) => {
                Box::pin(tokio::time::sleep(RESTORING_PAUSE)).await;
                return Err(error.into());
            }
        };
        let (reply, mut response) = oneshot::channel();
        let mut request = Request {
            terms,
            ..Request::new(operation, restore_number, reply)
        };
        match sharing {
            Sharing::None => self.enqueue(request).await,
            Sharing::WithReceives(receives) => {
                request
                    .companions
                    .extend(receives.into_iter().map(|(receive, reply)| {
                        Request::new(Operation::Receive(receive), restore_number, reply)
                    }));
                self.enqueue(request).await;
            }
            Sharing::WithNextSend => {
                if let Some(reply) = Box::pin(self.hold(request, &mut response)).await {
                    return reply;
                }
            }
        }
        response.await.unwrap_or_else(|_| stopping())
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

    /// Offers `request` to the next send, and queues it if none arrives in time. Returns the reply if
    /// it has arrived by then.
    async fn hold(
        &self,
        request: Request,
        response: &mut oneshot::Receiver<Reply>,
    ) -> Option<Reply> {
        let held = self.held.lock().hold(request, Instant::now());
        let overdue = match held {
            Ok(deadline) => match timeout_at(deadline, response).await {
                Ok(reply) => return Some(reply.unwrap_or_else(|_| stopping())),
                Err(_) => self.held.lock().take_overdue(deadline),
            },
            Err(request) => vec![request],
        };
        for request in overdue {
            self.enqueue(request).await;
        }
        None
    }
}

fn stopping() -> Reply {
    Err(unavailable("node is stopping").into())
}
