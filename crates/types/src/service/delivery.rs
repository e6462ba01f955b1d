use std::fmt;

use bytes::Bytes;

use crate::{MessageId, Timestamp};

/// A message handed to a consumer.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ReceivedMessage {
    pub id: MessageId,
    pub receipt_handle: String,
    pub body: Bytes,
    pub body_md5: [u8; 16],
    /// As given in `SendEntry::attributes`.
    pub attributes: Bytes,
    pub sender_id: String,
    pub sent_at: Timestamp,
    pub first_received_at: Timestamp,
    pub receive_count: u64,
    /// FIFO only.
    pub sequence_number: Option<u128>,
    /// Empty if none; the same for the other texts.
    pub group_id: String,
    pub deduplication_id: String,
    pub trace_header: String,
    pub dead_letter_source: String,
}

/// Messages on their way to a consumer. Dropped without [`confirm`](Self::confirm), it gives them
/// back as if they had never been received: the client had gone, or got less than the whole answer.
pub struct Delivery {
    pub messages: Vec<ReceivedMessage>,
    /// One for each partition that gave messages.
    receives: Vec<Box<dyn PendingReceive>>,
}

/// A receive whose messages have not reached their client yet. Neither method may block.
pub trait PendingReceive: Send {
    /// The client has the messages.
    fn confirm(self: Box<Self>);

    /// Gives the messages back, with their receive counts and in their order.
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

    /// Takes in what goes to the same consumer in the same answer.
    pub fn join(&mut self, mut other: Delivery) {
        self.messages.append(&mut other.messages);
        self.receives.append(&mut other.receives);
    }

    /// The client has the whole answer, as far as this side can know.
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
