use bytes::Bytes;

use super::MoveTask;
use crate::{
    AttributeChanges, MessageId, QueueAttributes, QueueId, QueueName, QueueTags, Timestamp,
};

/// The result of an earlier attempt of a request. If a client retries the request after the queue
/// has been deleted, we return this result rather than reporting that the queue does not exist.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Effect {
    /// The move task that the call started or cancelled, if any.
    pub task: Option<MoveTask>,
}

#[derive(Clone, Debug)]
pub struct CreateQueue {
    pub name: QueueName,
    /// The attributes of the new queue, with defaults for those that the client did not specify.
    pub attributes: QueueAttributes,
    /// The attributes that the client specified. If the queue already exists, only these attributes
    /// are compared.
    pub specified: AttributeChanges,
    /// The tags of the new queue. If the queue already exists, they are compared with its tags.
    pub tags: QueueTags,
}

#[derive(Clone, Debug, Default)]
pub struct ListQueues {
    pub prefix: String,
    pub page: Page,
}

/// Selects one page from a list of queues sorted by name.
#[derive(Clone, Debug, Default)]
pub struct Page {
    /// If set, the page starts after this name.
    pub after: Option<QueueName>,
    pub count_max: usize,
}

#[derive(Clone, Debug)]
pub struct QueueList {
    pub queues: Vec<(QueueId, QueueName)>,
    /// Whether more queues follow the last one in `queues`.
    pub has_more: bool,
}

/// A message to send. The front end has already validated the message against the queue's
/// attributes. If the attributes have changed since then, the node repeats the validation.
#[derive(Clone, Debug)]
pub struct SendEntry {
    pub body: Bytes,
    pub body_md5: [u8; 16],
    /// The message attributes as encoded by the front end, or empty if there are none. The node
    /// treats them as opaque.
    pub attributes: Bytes,
    /// The size that is checked against the queue's maximum message size. It covers the body and
    /// the message attributes, but not the encoding overhead.
    pub size_bytes: usize,
    /// The delay for this message, or `None` to use the queue's delay. Always `None` for FIFO
    /// queues.
    pub delay_seconds: Option<u32>,
    /// The time at which a scheduled message becomes visible. It overrides any delay. Always `None`
    /// for FIFO queues.
    pub deliver_at: Option<Timestamp>,
    /// The message group ID, or empty if there is none. Never empty for FIFO queues.
    pub group_id: String,
    /// The deduplication ID, either supplied by the client or derived from the body. Empty for
    /// standard queues.
    pub deduplication_id: String,
    /// Whether the deduplication ID was derived from the body. If so, the queue must have
    /// content-based deduplication enabled.
    pub deduplicates_by_content: bool,
    pub trace_header: String,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct SentMessage {
    /// The message ID. For a duplicate, this is the ID of the original message.
    pub id: MessageId,
    /// A 20-digit number that increases within each message group, or `None` for a standard queue.
    pub sequence_number: Option<u128>,
}

#[derive(Clone, Debug)]
pub struct ReceiveRequest {
    pub messages_max: usize,
    /// The visibility timeout, or `None` to use the queue's default.
    pub visibility_timeout_seconds: Option<u32>,
    /// The long-poll wait time, or `None` to use the queue's default.
    pub wait_time_seconds: Option<u32>,
    /// The `ReceiveRequestAttemptId`, or empty if there is none. It applies only to FIFO queues.
    pub attempt_id: String,
    /// Ends the wait of a long poll early, which then returns no messages.
    pub interrupt: crate::Interrupt,
}

#[derive(Clone, Debug)]
pub struct ChangeVisibilityEntry {
    /// The receipt handle exactly as the client supplied it.
    pub handle: String,
    pub visibility_timeout_seconds: u32,
    /// The error with which the consumer failed to process the message, if it reported one.
    pub error: Option<String>,
}
