use std::fmt;

use bytes::Bytes;

use crate::{MessageId, Timestamp};

/// A message returned to a consumer.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ReceivedMessage {
    pub id: MessageId,
    pub receipt_handle: String,
    pub body: Bytes,
    pub body_md5: [u8; 16],
    /// The message attributes, in the same encoding as `SendEntry::attributes`.
    pub attributes: Bytes,
    pub sender_id: String,
    pub sent_at: Timestamp,
    pub first_received_at: Timestamp,
    pub receive_count: u64,
    /// The sequence number, or `None` for a standard queue.
    pub sequence_number: Option<u128>,
    /// The message group ID. This field and the string fields below are empty if they are not set.
    pub group_id: String,
    pub deduplication_id: String,
    pub trace_header: String,
    pub dead_letter_source: String,
}

/// Messages that are being returned to a consumer.
///
/// Dropping a `Delivery` without calling [`confirm`](Self::confirm) returns the messages to the
/// queue as if they had never been received. This happens when the client disconnects before the
/// whole response has been written.
pub struct Delivery {
    pub messages: Vec<ReceivedMessage>,
    /// One pending receive for each partition that returned messages.
    receives: Vec<Box<dyn PendingReceive>>,
}

/// A receive operation that can still be undone, because its messages have not reached the client
/// yet. Implementations must not block.
pub trait PendingReceive: Send + Sync {
    /// Records that the client has received the messages.
    fn confirm(self: Box<Self>);

    /// Returns the messages to the queue, restoring their order and receive counts.
    fn undo(self: Box<Self>);
}

impl Delivery {
    pub fn empty() -> Delivery {
        Delivery {
            messages: Vec::new(),
            receives: Vec::new(),
        }
    }

    pub fn new(messages: Vec<ReceivedMessage>, receive: impl PendingReceive + 'static) -> Delivery {
        Delivery {
            messages,
            receives: vec![Box::new(receive)],
        }
    }

    /// Merges `other` into this delivery so that both are sent in the same response.
    pub fn join(&mut self, mut other: Delivery) {
        self.messages.append(&mut other.messages);
        self.receives.append(&mut other.receives);
    }

    /// Confirms the delivery. Call this once the whole response has been written, which is the best
    /// available evidence that the client received it.
    pub fn confirm(mut self) {
        self.receives.drain(..).for_each(PendingReceive::confirm);
    }
}

impl Drop for Delivery {
    fn drop(&mut self) {
        self.receives.drain(..).for_each(PendingReceive::undo);
    }
}

impl fmt::Debug for Delivery {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Delivery")
            .field("messages", &self.messages)
            .finish_non_exhaustive()
    }
}
