//! The clients of one node, which use every shard and every kind of background work.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use futures::future::join_all;
use squorum_identities::Identities;
use squorum_management::ManagedNode;
use squorum_node::Gateway;
use squorum_node::proposals::MetaHandle;
use squorum_topics::Topics;
use squorum_types::service::{
    Authorized, MessageError, Messages, QueueInfo, Queues, ReceivedMessage, ServiceError,
};
use squorum_types::{Caller, QueueAttributes, RedrivePolicy};
use tokio::time::sleep;

use super::Shared;
use super::record::{Operation, Path, Request};
use crate::client::body;
use crate::client::front_end::{
    self, Topic, arn_of, caller, confirm, entry, find, poll, publication, queue_name,
};
use crate::environment::elapsed_ms;
use crate::history::Tag;
use crate::queues::push::{self, Route};

pub(super) const SHARDS: u16 = 4;

const PAUSE: Duration = Duration::from_millis(1_200);
const RETRY_PAUSE: Duration = Duration::from_millis(100);
/// Number of messages that each shard keeps, so that its snapshot takes a while.
const BACKLOG_MESSAGES: usize = 60;
/// Number of FIFO queues among which every shard has one.
const FIFO_QUEUES_MAX: usize = 64;

type Queue = Arc<QueueInfo>;

pub(super) struct Workload<'a> {
    gateway: &'a Gateway,
    meta: &'a MetaHandle,
    node: usize,
    shared: &'a Shared,
    caller: Caller,
}

impl Workload<'_> {
    pub(super) async fn run(running: &ManagedNode, node: usize, shared: &Shared) {
        let workload = Workload {
            gateway: running.gateway(),
            meta: &running.meta,
            node,
            shared,
            caller: caller(),
        };
        let (pinned, routes) = tokio::join!(workload.pinned_queues(), workload.routes());
        if node == 0 && shared.plan.case.restarts_nodes() && shared.recorder.lock().sent.is_empty()
        {
            join_all(pinned.iter().map(|queue| workload.fill(queue))).await;
        }
        shared.recorder.lock().serving.insert(node);
        tokio::join!(
            join_all(pinned.iter().map(|queue| workload.cycle(queue))),
            workload.produce(&routes),
            workload.reject(&routes.source),
            workload.collect(&routes.arrivals),
            workload.read(&routes.empty),
            workload.tag(&routes.empty),
        );
    }

    /// Creates a queue, unless another node has already done so.
    async fn queue(&self, name: &str, attributes: QueueAttributes) -> Queue {
        let name = queue_name(name);
        let attributes = QueueAttributes {
            visibility_timeout_seconds: self.shared.plan.limits.stall().as_secs() as u32,
            ..attributes
        };
        loop {
            let create = front_end::create(self.gateway, name.clone(), attributes.clone());
            if create.await.is_ok()
                && let Ok(queue) = find(self.gateway, &name).await
            {
                return Arc::clone(&queue);
            }
            sleep(RETRY_PAUSE).await;
        }
    }

    /// Returns a FIFO queue for each shard. Unlike a standard queue, it cannot avoid its shard.
    async fn pinned_queues(&self) -> Vec<Queue> {
        let mut queues = BTreeMap::new();
        for first in (0..FIFO_QUEUES_MAX).step_by(SHARDS.into()) {
            let numbers = first..first + usize::from(SHARDS);
            let create = async |it| {
                self.queue(&format!("{it}.fifo"), QueueAttributes::fifo())
                    .await
            };
            for queue in join_all(numbers.map(create)).await {
                queues
                    .entry(queue.partition(0, SHARDS).map(|it| it.shard))
                    .or_insert(queue);
            }
            if queues.len() >= SHARDS.into() {
                break;
            }
        }
        queues.into_values().collect()
    }

    async fn routes(&self) -> Routes {
        let standard = QueueAttributes::standard;
        let mapped = Route::Standard.queue();
        let (arrivals, mapped, empty) = tokio::join!(
            self.queue("arrivals", standard()),
            self.queue(mapped.as_str(), standard()),
            self.queue("empty", standard()),
        );
        let redrive_policy = Some(RedrivePolicy {
            text: String::new(),
            target: arn_of(&arrivals.name),
            receives_max: 1,
        });
        let attributes = QueueAttributes {
            redrive_policy,
            ..standard()
        };
        let source = self.queue("source", attributes).await;
        let connect = || push::connect(self.gateway, &self.shared.plan.push, Route::Standard);
        while self.node == 0 && connect().await.is_err() {
            sleep(RETRY_PAUSE).await;
        }
        Routes {
            source,
            arrivals,
            mapped,
            empty,
        }
    }

    /// Leaves a backlog in `queue`, behind a message that stays in flight.
    async fn fill(&self, queue: &Queue) {
        for _ in 0..BACKLOG_MESSAGES {
            self.send(queue, "backlog").await;
        }
        self.receive(queue, Some(3_600)).await;
    }

    /// Sends, receives and deletes messages.
    async fn cycle(&self, queue: &Queue) {
        loop {
            self.send(queue, &self.node.to_string()).await;
            for message in self.receive(queue, None).await {
                self.delete(queue, message).await;
            }
            sleep(PAUSE).await;
        }
    }

    /// Starts messages on each path that ends in background work.
    async fn produce(&self, routes: &Routes) {
        loop {
            for path in [Path::DeadLetter, Path::TopicCopy, Path::FunctionCall] {
                let tag = match path {
                    Path::DeadLetter => self.send(&routes.source, "").await,
                    Path::TopicCopy => self.publish(&routes.arrivals).await,
                    Path::FunctionCall => self.send(&routes.mapped, "").await,
                };
                let sent = tag.map(|tag| ((path, tag), elapsed_ms()));
                self.shared.recorder.lock().sent.extend(sent);
                sleep(PAUSE).await;
            }
        }
    }

    /// Receives messages without deleting them, which turns them into dead letters.
    async fn reject(&self, source: &Queue) {
        loop {
            self.receive(source, Some(0)).await;
            sleep(PAUSE).await;
        }
    }

    async fn collect(&self, arrivals: &Queue) {
        loop {
            let messages = self.receive(arrivals, None).await;
            for tag in messages.iter().filter_map(|it| body::tag(&it.body)) {
                self.shared
                    .recorder
                    .lock()
                    .arrived
                    .entry(tag)
                    .or_insert_with(elapsed_ms);
            }
            join_all(messages.into_iter().map(|it| self.delete(arrivals, it))).await;
            sleep(PAUSE).await;
        }
    }

    async fn read(&self, empty: &Queue) {
        let confirms = async {
            loop {
                self.request(Operation::Confirm, self.meta.confirm()).await;
                sleep(PAUSE / 2).await;
            }
        };
        let polls = async {
            loop {
                let queue = Authorized::new(Arc::clone(empty));
                let poll = self
                    .gateway
                    .receive(&self.caller, &queue, poll(10, 0, None));
                self.request(Operation::EmptyPoll, poll).await;
                sleep(2 * PAUSE).await;
            }
        };
        tokio::join!(confirms, polls);
    }

    async fn tag(&self, queue: &Queue) {
        let queue = Authorized::new(Arc::clone(queue));
        loop {
            let tags = [("at".to_owned(), elapsed_ms().to_string())].into();
            let change = self.gateway.tag_queue(&self.caller, &queue, tags);
            self.request(Operation::Tag, change).await;
            sleep(3 * PAUSE).await;
        }
    }

    fn next_tag(&self) -> Tag {
        let mut record = self.shared.recorder.lock();
        record.last_tag += 1;
        Tag(record.last_tag)
    }

    async fn send(&self, queue: &Queue, group: &str) -> Option<Tag> {
        let tag = self.next_tag();
        let entry = entry(tag, queue.attributes.is_fifo().then_some(group));
        let send = async {
            let queue = Authorized::new(Arc::clone(queue));
            first_result(self.gateway.send(&self.caller, &queue, vec![entry]).await)
        };
        self.request(Operation::Send, send).await.map(|_| tag)
    }

    async fn publish(&self, queue: &Queue) -> Option<Tag> {
        let tag = self.next_tag();
        let publication = publication(tag.0, tag, None, body::for_tag(tag));
        let queues = vec![Authorized::new(Arc::clone(queue))];
        let publish = Topic::new(tag.0.into()).publish(publication, queues);
        let published = self.request(
            Operation::Publish,
            self.gateway.publish(&self.caller, publish),
        );
        published.await.map(|_| tag)
    }

    async fn receive(
        &self,
        queue: &Queue,
        visibility_seconds: Option<u32>,
    ) -> Vec<ReceivedMessage> {
        let queue = Authorized::new(Arc::clone(queue));
        let receive = self
            .gateway
            .receive(&self.caller, &queue, poll(10, 0, visibility_seconds));
        let delivery = self.request(Operation::Receive, receive).await;
        delivery.map(confirm).unwrap_or_default()
    }

    async fn delete(&self, queue: &Queue, message: ReceivedMessage) {
        let delete = async {
            let (queue, handles) = (
                Authorized::new(Arc::clone(queue)),
                vec![message.receipt_handle],
            );
            match self.gateway.delete(&self.caller, &queue, handles).await {
                // The handle of a FIFO message expires with its visibility timeout.
                Ok(results) if results[0] != Err(MessageError::Unavailable) => Ok(()),
                result => first_result(result),
            }
        };
        self.request(Operation::Delete, delete).await;
    }

    /// Authorizes a request as the pipeline would, and then runs it.
    async fn request<T, E: ToString>(
        &self,
        operation: Operation,
        request: impl Future<Output = Result<T, E>>,
    ) -> Option<T> {
        self.record(Operation::Authorize, self.gateway.access())
            .await?;
        self.record(operation, request).await
    }

    async fn record<T, E: ToString>(
        &self,
        operation: Operation,
        request: impl Future<Output = Result<T, E>>,
    ) -> Option<T> {
        let began_ms = elapsed_ms();
        let result = request.await;
        self.shared.recorder.lock().requests.push(Request {
            node: self.node,
            operation,
            began_ms,
            ended_ms: elapsed_ms(),
            error: result.as_ref().err().map(ToString::to_string),
        });
        result.ok()
    }
}

/// The standard queues.
struct Routes {
    /// Its messages become dead letters.
    source: Queue,
    /// It receives the dead letters and the copies from the topics.
    arrivals: Queue,
    /// It is mapped to a function.
    mapped: Queue,
    empty: Queue,
}

/// Returns the result of the only entry of a batch.
fn first_result<T>(
    results: Result<Vec<Result<T, MessageError>>, ServiceError>,
) -> Result<T, String> {
    let result = results.map_err(|error| error.to_string())?.remove(0);
    result.map_err(|error| error.to_string())
}
