//! The requests that a client sends to a node. Each one runs in that node's process.

use std::sync::Arc;
use std::time::Duration;

use futures::FutureExt;
use futures::future::LocalBoxFuture;
use squorum_management::ManagedNode;
use squorum_node::Gateway;
use squorum_topics::{Publication, Topics};
use squorum_types::QueueName;
use squorum_types::service::{
    Authorized, MessageError, Messages, MoveTasks, Queues, ReceiveRequest, ReceivedMessage,
    SendEntry, SentMessage, ServiceError, StartMove,
};
use tokio::sync::oneshot;

use super::computed_shards;
use super::front_end::{self, FoundQueue, Topic, arn_of, caller, find, visibility_change};
use crate::endpoint::{CallResult, Endpoint, respond};
use crate::history::QueuePlan;

type Work = LocalBoxFuture<'static, ()>;
/// A request together with the channel for its response.
pub(crate) type Call = Box<dyn FnOnce(Arc<ManagedNode>) -> Work + Send>;
/// A request to the SQS or SNS API.
pub(crate) type ServiceRequest<T> = Request<Result<T, ServiceError>>;
pub(crate) type PerMessage<T> = Vec<Result<T, MessageError>>;

/// Work that responds with a `T`. It is canceled if its client stops waiting.
pub(crate) struct Request<T>(Box<dyn FnOnce(Arc<ManagedNode>, oneshot::Sender<T>) -> Work + Send>);

impl<T: Send + 'static> Request<T> {
    pub(crate) fn new(work: impl AsyncFnOnce(Arc<ManagedNode>) -> T + Send + 'static) -> Self {
        Request(Box::new(|node, to| {
            respond(to, Box::pin(work(node))).boxed_local()
        }))
    }

    pub(crate) async fn send_to(self, node: &Endpoint<Call>, limit: Duration) -> CallResult<T> {
        let make = |to| -> Call { Box::new(|node| self.0(node, to)) };
        node.call(limit, make).await
    }
}

pub(crate) fn on_gateway<T: Send + 'static>(
    work: impl AsyncFnOnce(&Gateway) -> Result<T, ServiceError> + Send + 'static,
) -> ServiceRequest<T> {
    Request::new(async |node| work(serving(&node)?).await)
}

pub(crate) fn on_queue<T: Send + 'static>(
    name: QueueName,
    work: impl AsyncFnOnce(&Gateway, &FoundQueue) -> Result<T, ServiceError> + Send + 'static,
) -> ServiceRequest<T> {
    on_gateway(async move |gateway| work(gateway, &find(gateway, &name).await?).await)
}

/// Refuses a request during a restore, as the front end does.
fn serving(node: &ManagedNode) -> Result<&Gateway, ServiceError> {
    if node.gateway().is_being_restored() {
        let reason = "the cluster is being restored";
        return Err(ServiceError::Unavailable { reason });
    }
    Ok(node.gateway())
}

pub(crate) fn create(queue: QueuePlan) -> ServiceRequest<()> {
    if queue.has_computed_shards {
        return Request::new(async |node| computed_shards::create(&node, queue).await);
    }
    on_gateway(async |gateway| {
        let created = front_end::create(gateway, queue.name, queue.attributes);
        created.await.map(drop)
    })
}

pub(crate) fn send(
    queue: QueueName,
    entries: Vec<SendEntry>,
) -> ServiceRequest<PerMessage<SentMessage>> {
    on_queue(queue, async |it, queue| {
        it.send(&caller(), queue, entries).await
    })
}

pub(crate) fn publish(
    topic: Topic,
    publication: Publication,
    subscribers: Vec<QueueName>,
) -> ServiceRequest<Vec<SentMessage>> {
    on_gateway(async move |gateway| {
        gateway.catch_up().await?;
        let mut queues = Vec::new();
        for name in &subscribers {
            queues.push(Authorized::new(gateway.recipient(&arn_of(name)).await?));
        }
        gateway
            .publish(&caller(), topic.publish(publication, queues))
            .await
    })
}

/// With `is_disconnected`, the connection breaks while the response is being written.
pub(crate) fn receive(
    queue: QueueName,
    request: ReceiveRequest,
    is_disconnected: bool,
) -> ServiceRequest<Vec<ReceivedMessage>> {
    let receive = async move |node: &ManagedNode| {
        let gateway = serving(node)?;
        let queue = find(gateway, &queue).await?;
        gateway.receive(&caller(), &queue, request).await
    };
    Request(Box::new(move |node, mut to| {
        Box::pin(async move {
            let result = tokio::select! {
                biased;
                result = receive(&node) => result,
                () = to.closed() => return,
            };
            // Dropping a delivery without confirming it returns the messages to the queue.
            match result {
                Ok(_) if is_disconnected => {}
                Ok(delivery) => {
                    if to.send(Ok(delivery.messages.clone())).is_ok() {
                        delivery.confirm();
                    }
                }
                Err(error) => drop(to.send(Err(error))),
            }
        })
    }))
}

pub(crate) fn delete(queue: QueueName, handles: Vec<String>) -> ServiceRequest<PerMessage<()>> {
    on_queue(queue, async |it, queue| {
        it.delete(&caller(), queue, handles).await
    })
}

pub(crate) fn change_visibility(
    queue: QueueName,
    handle: &str,
    seconds: u32,
) -> ServiceRequest<PerMessage<()>> {
    let entries = visibility_change(handle, seconds);
    on_queue(queue, async |it, queue| {
        it.change_visibility(&caller(), queue, entries).await
    })
}

/// Returns the number of messages in the queue, in all states.
pub(crate) fn count(queue: QueueName) -> ServiceRequest<u64> {
    on_queue(queue, async |gateway, queue| {
        let counters = gateway.describe_queue(&caller(), queue).await?.counters;
        Ok(counters.visible + counters.in_flight + counters.delayed)
    })
}

/// Starts moving a dead-letter queue's messages back, unless a move task is already running.
pub(crate) fn start_move(queue: QueueName, rate: Option<u32>) -> ServiceRequest<()> {
    let start = StartMove {
        destination: None,
        messages_per_second_max: rate,
        allowed_destinations: None,
    };
    on_queue(queue, async |gateway, queue| {
        match gateway.start_move(&caller(), queue, start).await {
            Ok(_) | Err(ServiceError::MoveIsRunning) => Ok(()),
            Err(error) => Err(error),
        }
    })
}
