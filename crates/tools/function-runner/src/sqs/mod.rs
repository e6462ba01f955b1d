//! Receives from a queue through the SQS API.

mod message;
mod unmatched;

use std::sync::Arc;
use std::time::Duration;

use futures::{StreamExt, stream};
use serde::Deserialize;
use serde_json::{Value, json};
use squorum_client::Address;
use squorum_client::aws::{CallError, Client};
use squorum_client::reference::Reference;
use squorum_push::Source;
use squorum_types::limits::BATCH_ENTRIES_MAX;
use squorum_types::service::{
    ChangeVisibilityEntry, Delivery, MessageError, PendingReceive, ReceiveRequest, ReceivedMessage,
    ServiceError,
};
use squorum_types::{QueueArn, lease_handle};
use tokio::sync::mpsc::{UnboundedSender, unbounded_channel};
use tokio::time::{Instant, sleep};

use self::message::Message;
use self::unmatched::Unmatched;
use crate::Error;

/// Time for which we wait at startup for a node that can serve requests, and the pause between
/// attempts.
pub(crate) const STARTUP_TIMEOUT: Duration = Duration::from_secs(15);
const STARTUP_PAUSE: Duration = Duration::from_millis(250);
/// Maximum number of concurrent requests that return unprocessed messages.
const RELEASES_MAX: usize = 16;
const NO_SUCH_QUEUE: &str = "QueueDoesNotExist";

type EntryResults = Result<Vec<Result<(), MessageError>>, ServiceError>;

pub(crate) struct Queue {
    client: Client,
    url: String,
    pub(crate) arn: QueueArn,
    pub(crate) visibility_timeout: Duration,
    accepts_lease_handles: bool,
    has_dead_letter_queue: bool,
    unmatched: Unmatched,
}

impl Queue {
    /// `endpoint` is the base of the queue's URL if the reference includes an account.
    pub(crate) async fn open(
        client: Client,
        endpoint: &Address,
        queue: &Reference,
    ) -> Result<Queue, Error> {
        let name = &queue.name;
        let deadline = Instant::now() + STARTUP_TIMEOUT;
        let mut has_warned = false;
        loop {
            match describe(&client, endpoint, queue).await {
                Ok(queue) => return Ok(queue),
                Err(CallError::Unavailable(error)) if Instant::now() < deadline => {
                    if !std::mem::replace(&mut has_warned, true) {
                        tracing::warn!(error, "waiting for a node");
                    }
                    sleep(STARTUP_PAUSE).await;
                }
                Err(error) if error.has_code(NO_SUCH_QUEUE) => {
                    return Err(Error::NoSuchQueue(name.to_owned(), client.region().clone()));
                }
                Err(error) => return Err(Error::OpenQueue(name.to_owned(), error)),
            }
        }
    }

    /// Calls a batch action, and returns the result of each entry.
    async fn call_batch(
        &self,
        action: &str,
        mut entries: Vec<Value>,
        error: Option<&str>,
    ) -> EntryResults {
        for (index, entry) in entries.iter_mut().enumerate() {
            entry["Id"] = index.to_string().into();
        }
        let mut results = vec![Err(MessageError::Unavailable); entries.len()];
        let input = json!({"QueueUrl": self.url, "Entries": entries});
        let output: Value = self
            .client
            .sqs_reporting(action, &input, error)
            .await
            .map_err(service_error)?;
        for list in ["Successful", "Failed"] {
            for entry in output[list].as_array().into_iter().flatten() {
                let index = entry["Id"].as_str().and_then(|id| id.parse::<usize>().ok());
                if let Some(result) = index.and_then(|index| results.get_mut(index)) {
                    *result = entry_result(entry);
                }
            }
        }
        Ok(results)
    }

    async fn change_visibility(&self, entries: Vec<ChangeVisibilityEntry>) -> EntryResults {
        let entry = |it: ChangeVisibilityEntry| json!({"ReceiptHandle": it.handle, "VisibilityTimeout": it.visibility_timeout_seconds});
        // The entries of one request come from the same invocation.
        let error = entries.first().and_then(|it| it.error.clone());
        let entries = entries.into_iter().map(entry).collect();
        self.call_batch("ChangeMessageVisibilityBatch", entries, error.as_deref())
            .await
    }

    /// Makes messages visible at once. If that fails, they become visible when their lease ends.
    async fn release(self: Arc<Self>, handles: Vec<String>) {
        if let Err(error) = self.hide(&handles, Duration::ZERO).await {
            tracing::warn!(%error, "could not return unprocessed messages to the queue");
        }
    }

    /// Keeps messages hidden for `lease` from now.
    pub(crate) async fn renew(&self, handles: Vec<String>, lease: Duration) {
        let groups = stream::iter(handles.chunks(BATCH_ENTRIES_MAX));
        let renewed = groups.for_each_concurrent(RELEASES_MAX, |group| async move {
            if let Err(error) = self.hide(group, lease).await {
                tracing::warn!(%error, "could not change the visibility timeout of messages");
            }
        });
        Box::pin(renewed).await;
    }

    async fn hide(&self, handles: &[String], duration: Duration) -> EntryResults {
        let entry = |handle: &String| ChangeVisibilityEntry {
            handle: match self.accepts_lease_handles {
                true => lease_handle::from_receipt_handle(handle),
                false => handle.clone(),
            },
            visibility_timeout_seconds: duration.as_secs() as u32,
            error: None,
        };
        self.change_visibility(handles.iter().map(entry).collect())
            .await
    }
}

async fn describe(
    client: &Client,
    endpoint: &Address,
    queue: &Reference,
) -> Result<Queue, CallError> {
    let url = match &queue.account {
        // This needs no permission for `GetQueueUrl`.
        Some(account) => format!("{endpoint}/{account}/{}", queue.name).into(),
        None => {
            let input = json!({"QueueName": queue.name});
            let found: Value = client.sqs("GetQueueUrl", &input).await?;
            found["QueueUrl"].clone()
        }
    };
    let names = ["QueueArn", "VisibilityTimeout", "RedrivePolicy"];
    let input = json!({"QueueUrl": url, "AttributeNames": names});
    let output: Value = client.sqs("GetQueueAttributes", &input).await?;
    let attribute = |name: &str| output["Attributes"][name].as_str();
    let read = || {
        let arn = QueueArn::parse(attribute("QueueArn")?)?;
        let seconds = attribute("VisibilityTimeout")?.parse().ok()?;
        Some((url.as_str()?.to_owned(), arn, Duration::from_secs(seconds)))
    };
    let missing = || CallError::InvalidResponse("a queue attribute is missing".to_owned());
    let (url, arn, visibility_timeout) = read().ok_or_else(missing)?;
    Ok(Queue {
        client: client.clone(),
        accepts_lease_handles: probe_lease_handles(client, &url).await?,
        has_dead_letter_queue: attribute("RedrivePolicy").is_some_and(|it| !it.is_empty()),
        unmatched: Unmatched::default(),
        url,
        arn,
        visibility_timeout,
    })
}

/// Returns `true` if a queue accepts lease handles. The request also has an invalid handle, which
/// exposes a server that reports success for any handle.
async fn probe_lease_handles(client: &Client, url: &str) -> Result<bool, CallError> {
    let entry = |id, handle| json!({"Id": id, "ReceiptHandle": handle, "VisibilityTimeout": 0});
    let entries = [
        entry("probe", lease_handle::PROBE),
        entry("invalid", "invalid"),
    ];
    let input = json!({"QueueUrl": url, "Entries": entries});
    match client
        .sqs::<Value>("ChangeMessageVisibilityBatch", &input)
        .await
    {
        Ok(output) => {
            Ok(output["Successful"][0]["Id"] == "probe" && output["Failed"][0]["Id"] == "invalid")
        }
        // Another server may answer an invalid handle with an internal error, so only a failure
        // that also affects other requests is reported.
        Err(CallError::Unavailable(_)) => {
            let input = json!({"QueueUrl": url, "AttributeNames": ["QueueArn"]});
            client
                .sqs::<Value>("GetQueueAttributes", &input)
                .await
                .map(|_| false)
        }
        Err(_) => Ok(false),
    }
}

pub(crate) struct QueueSource {
    queue: Arc<Queue>,
    releases: UnboundedSender<Vec<String>>,
    fatal: UnboundedSender<Error>,
}

impl QueueSource {
    /// Returns a source, and a future that returns unprocessed messages to the queue. The future
    /// completes after the source and all of its deliveries have been dropped.
    pub(crate) fn new(
        queue: Arc<Queue>,
        fatal: UnboundedSender<Error>,
    ) -> (QueueSource, impl Future<Output = ()>) {
        let (releases, mut pending) = unbounded_channel();
        let source = QueueSource {
            queue: Arc::clone(&queue),
            releases,
            fatal,
        };
        let pending = stream::poll_fn(move |context| pending.poll_recv(context));
        let release = move |handles| Arc::clone(&queue).release(handles);
        (source, pending.for_each_concurrent(RELEASES_MAX, release))
    }
}

#[derive(Deserialize)]
struct Received {
    #[serde(rename = "Messages", default)]
    messages: Vec<Message>,
}

impl Source for QueueSource {
    const KEEPS_REJECTED: bool = true;

    async fn ready(&self) {}

    async fn set_aside(&self, messages: Vec<ReceivedMessage>) {
        self.queue.set_aside(messages).await;
    }

    async fn receive(&self, request: ReceiveRequest) -> Result<Delivery, ServiceError> {
        let input = json!({
            "QueueUrl": self.queue.url,
            "MaxNumberOfMessages": request.messages_max,
            "VisibilityTimeout": request.visibility_timeout_seconds,
            "WaitTimeSeconds": request.wait_time_seconds,
            "MessageSystemAttributeNames": ["All"],
            "MessageAttributeNames": ["All"],
        });
        let received: Received = match self.queue.client.sqs("ReceiveMessage", &input).await {
            Ok(received) => received,
            Err(error) if error.has_code(NO_SUCH_QUEUE) => {
                let arn = &self.queue.arn;
                let _ = self
                    .fatal
                    .send(Error::NoSuchQueue(arn.name.to_string(), arn.region.clone()));
                return Ok(Delivery::empty());
            }
            Err(error) => return Err(verbatim(&error)),
        };
        let messages: Option<Vec<_>> = received
            .messages
            .into_iter()
            .map(Message::convert)
            .collect();
        let malformed = || {
            verbatim(&CallError::InvalidResponse(
                "a message is malformed".to_owned(),
            ))
        };
        let messages = messages.ok_or_else(malformed)?;
        if messages.is_empty() {
            return Ok(Delivery::empty());
        }
        let lease = Lease {
            handles: messages
                .iter()
                .map(|it| it.receipt_handle.clone())
                .collect(),
            releases: self.releases.clone(),
        };
        Ok(Delivery::new(messages, lease))
    }

    async fn accepts_lease_handles(&self) -> bool {
        self.queue.accepts_lease_handles
    }

    async fn delete(&self, handles: Vec<String>) -> EntryResults {
        let entries = handles
            .iter()
            .map(|handle| json!({"ReceiptHandle": handle}))
            .collect();
        self.queue
            .call_batch("DeleteMessageBatch", entries, None)
            .await
    }

    async fn change_visibility(&self, entries: Vec<ChangeVisibilityEntry>) -> EntryResults {
        self.queue.change_visibility(entries).await
    }
}

/// The messages of one receive. The SQS API cannot undo a receive, so undoing it makes the messages
/// visible but does not restore their receive counts.
struct Lease {
    handles: Vec<String>,
    releases: UnboundedSender<Vec<String>>,
}

impl PendingReceive for Lease {
    fn confirm(self: Box<Self>) {}

    fn undo(self: Box<Self>) {
        let _ = self.releases.send(self.handles);
    }
}

fn entry_result(entry: &Value) -> Result<(), MessageError> {
    match entry["Code"].as_str() {
        None => Ok(()),
        Some(code) if code.contains("Throttl") => Err(MessageError::Throttled),
        Some(_) if entry["SenderFault"] == false => Err(MessageError::Unavailable),
        Some("ReceiptHandleIsInvalid") => Err(MessageError::ReceiptHandleInvalid),
        Some(_) => Err(MessageError::ReceiptHandleExpired),
    }
}

fn service_error(error: CallError) -> ServiceError {
    match error {
        CallError::Unavailable(_) => ServiceError::Unavailable {
            reason: "no node can serve the request",
        },
        error if error.has_code(NO_SUCH_QUEUE) => ServiceError::QueueDoesNotExist,
        error => verbatim(&error),
    }
}

/// Wraps an error in a variant that adds no text of its own when it is logged.
fn verbatim(error: &CallError) -> ServiceError {
    ServiceError::Unsupported {
        reason: error.to_string(),
    }
}
