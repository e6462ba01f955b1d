//! Types for inspecting messages without receiving them.

use bytes::Bytes;

use crate::cause::Cause;
use crate::{MessageId, Timestamp};

/// The state of a stored message.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum MessageState {
    /// The message is available to be received.
    Visible,
    /// The message has been received, and its visibility timeout has not expired.
    InFlight,
    /// The message is hidden until its own delay, the queue's delay or a retry delay has elapsed.
    Delayed,
}

/// Selects the messages that a peek returns.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct PeekFilter {
    /// The state of the messages, or `None` for any state.
    pub state: Option<MessageState>,
    pub id: Option<MessageId>,
    /// Text that the caller is searching for in the body. The peek skips the messages that are
    /// known not to contain it, so the caller still has to check the returned messages.
    pub body: Option<String>,
    /// Like `body`, but for a search that ignores case and escapes.
    pub search: Option<String>,
    /// The first characters of the ID.
    pub id_start: Option<String>,
}

impl From<MessageState> for PeekFilter {
    fn from(state: MessageState) -> PeekFilter {
        PeekFilter {
            state: Some(state),
            ..PeekFilter::default()
        }
    }
}

/// A position within a partition from which a peek can resume. The position of a message never
/// changes.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct PeekPlace {
    /// The queue's generation, which is incremented every time the queue is purged. Messages from
    /// earlier generations no longer exist.
    pub generation: u32,
    pub priority: u8,
    pub lane: u32,
    pub seq: u64,
}

/// A position within a queue from which a peek can resume. Partitions are scanned in order.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct PeekPosition {
    pub partition: u16,
    /// The position within the partition, or `None` to start at its first message.
    pub place: Option<PeekPlace>,
}

/// A stored message, as returned by a peek.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct PeekedMessage {
    pub id: MessageId,
    /// The position of the message. A peek that starts at this position returns this message first.
    pub position: PeekPosition,
    pub state: MessageState,
    pub body: Bytes,
    pub body_md5: [u8; 16],
    /// The message attributes, in the same encoding as `SendEntry::attributes`.
    pub attributes: Bytes,
    pub sender_id: String,
    pub sent_at: Timestamp,
    pub receive_count: u64,
    /// The time of the first receive, or `None` if the message has never been received.
    pub first_received_at: Option<Timestamp>,
    /// The time at which the message will become visible, or `None` if it is already visible.
    pub visible_at: Option<Timestamp>,
    /// The sequence number, or `None` for a standard queue.
    pub sequence_number: Option<u128>,
    /// The message group ID. This field and the string fields below are empty if they are not set.
    pub group_id: String,
    pub deduplication_id: String,
    pub trace_header: String,
    pub dead_letter_source: String,
    /// The ID of the subscription for which the message was published, if it came from a topic.
    pub subscription: Option<[u8; 16]>,
    pub cause: Option<Cause>,
}

/// A stored message that cannot be decrypted.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct UnreadableMessage {
    /// The message ID, or `None` if the message is too damaged for its ID to be read.
    pub id: Option<MessageId>,
    pub position: PeekPosition,
    pub reason: String,
}

#[derive(Clone, Debug, Default)]
pub struct PeekPage {
    pub messages: Vec<PeekedMessage>,
    pub unreadable: Vec<UnreadableMessage>,
    /// The position at which the next page starts, or `None` if this is the last page.
    pub next: Option<PeekPosition>,
    /// Number of messages that were scanned, including any that were skipped because they were not
    /// in the requested state.
    pub scanned: usize,
}
