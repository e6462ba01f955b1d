//! Prepares a message for sending. Work that does not depend on the queue's attributes, such as
//! encoding, is done only once.

use bytes::Bytes;
use prost::Message;
use squorum_encryption::DigestKey;
use squorum_proto::queue as proto;
use squorum_types::service::{MessageError, QueueInfo, SendEntry};
use squorum_types::{Caller, MessageEnvelope, MessageId, Timestamp, tenant_of};

use crate::encryption::MessageKey;
use crate::routing::deduplication_hash;

/// A message that has been encoded and, if necessary, encrypted.
///
/// Some fields and checks depend on the queue's attributes, and we evaluate those each time the
/// message is proposed. This is necessary because the gateway's copy of the attributes may be out
/// of date. The shard then rejects the proposal, and the gateway retries with the new attributes.
pub(in crate::operations) struct Prepared {
    /// The index of the message in the request.
    pub(super) position: usize,
    pub(super) id: MessageId,
    pub(super) size_bytes: usize,
    delay_seconds: Option<u32>,
    deliver_at: Option<Timestamp>,
    deduplication_id: String,
    deduplicates_by_content: bool,
    /// The message to propose. Its delay and deduplication hash are filled in later, because they
    /// depend on the queue's attributes.
    message: proto::NewMessage,
}

impl Prepared {
    pub(in crate::operations) fn new(
        caller: &Caller,
        fifo: bool,
        position: usize,
        id: MessageId,
        entry: SendEntry,
        key: Option<&MessageKey>,
    ) -> Prepared {
        let (group_id, tenant) = if fifo {
            (entry.group_id.clone(), 0)
        } else {
            (String::new(), tenant_of(&entry.group_id))
        };
        let envelope = MessageEnvelope {
            id,
            body: entry.body,
            body_md5: entry.body_md5,
            attributes: entry.attributes,
            key_id: String::new(),
            group_id: entry.group_id,
            deduplication_id: entry.deduplication_id.clone(),
            trace_header: entry.trace_header,
            sender_id: caller.sender_id.clone(),
            dead_letter_source: String::new(),
        };
        let envelope = match key {
            Some(key) => key.encrypt(envelope),
            None => envelope,
        };
        let message = proto::NewMessage {
            envelope: proto::MessageEnvelope::from(envelope)
                .encode_to_vec()
                .into(),
            id: Bytes::copy_from_slice(&id.0),
            group_id,
            tenant,
            // The value 0 is reserved to mean "no delivery time". If the client actually requested
            // time 0, use 1 instead, which is also in the past.
            deliver_at_ms: entry.deliver_at.map_or(0, |at| at.0.max(1)),
            ..proto::NewMessage::default()
        };
        Prepared {
            position,
            id,
            size_bytes: entry.size_bytes,
            delay_seconds: entry.delay_seconds,
            deliver_at: entry.deliver_at,
            deduplication_id: entry.deduplication_id,
            deduplicates_by_content: entry.deduplicates_by_content,
            message,
        }
    }

    /// Returns the message group ID of a FIFO message, or an empty string for a standard queue.
    pub(crate) fn group_id(&self) -> &str {
        &self.message.group_id
    }

    /// Validates the message against the queue's attributes.
    pub(in crate::operations) fn check(
        &self,
        queue: &QueueInfo,
        now: Timestamp,
    ) -> Result<(), MessageError> {
        let attributes = &queue.attributes;
        let bytes_max = attributes.maximum_message_bytes;
        if self.size_bytes > bytes_max as usize {
            return Err(MessageError::TooLong { bytes_max });
        }
        let fifo = attributes.fifo.as_ref();
        if self.deduplicates_by_content && fifo.is_some_and(|it| !it.content_based_deduplication) {
            return Err(MessageError::NoDeduplicationId);
        }
        // The retention period starts when the message is sent. Reject a delivery time beyond the
        // end of that period, because the message would expire before it could be received.
        let retention_seconds = attributes.message_retention_seconds;
        let retention_ms = u64::from(retention_seconds) * 1000;
        match self.deliver_at {
            Some(deliver_at) if deliver_at >= now.plus_ms(retention_ms) => {
                Err(MessageError::DeliveryBeyondRetention {
                    deliver_at,
                    retention_seconds,
                })
            }
            _ => Ok(()),
        }
    }

    /// Builds the message to propose, using the attributes of `queue` to fill in its delay and
    /// deduplication hash.
    pub(in crate::operations) fn message(
        &self,
        queue: &QueueInfo,
        key: Option<&DigestKey>,
    ) -> proto::NewMessage {
        let attributes = &queue.attributes;
        let delay_seconds = self.delay_seconds.unwrap_or(attributes.delay_seconds);
        proto::NewMessage {
            delay_ms: u64::from(delay_seconds) * 1000,
            deduplication_hash: deduplication_hash(
                queue,
                key,
                self.group_id(),
                &self.deduplication_id,
            ),
            ..self.message.clone()
        }
    }
}
