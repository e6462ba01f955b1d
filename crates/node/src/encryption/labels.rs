//! Interprets the labels on a stored message. A label is an unencrypted field that a shard has
//! appended to the envelope, for example to give the message a new ID.

use squorum_proto::queue::id_change::Kind;
use squorum_proto::queue::{self as proto, Addressee, IdChange};
use squorum_topics::notification;
use squorum_types::service::QueueInfo;
use squorum_types::{MessageEnvelope, MessageId, Timestamp};

#[derive(Debug, Default)]
pub(super) struct Labels {
    addressee: Option<Addressee>,
    id_changes: Vec<IdChange>,
}

impl Labels {
    pub(super) fn take(envelope: &mut proto::MessageEnvelope) -> Labels {
        Labels {
            addressee: envelope.addressee.take(),
            id_changes: std::mem::take(&mut envelope.id_changes),
        }
    }

    /// Returns the `SentTimestamp` to report to consumers.
    ///
    /// When a message moves to a FIFO dead-letter queue, its retention period starts again, so its
    /// stored timestamp is the time at which it arrived there. Consumers must still see the time at
    /// which the message was originally sent.
    pub(super) fn sent_at(&self, stored: Timestamp) -> Timestamp {
        let newest_first = self.id_changes.iter().rev();
        let since_last_move =
            newest_first.take_while(|change| !matches!(change.kind, Some(Kind::MessageId(_))));
        let first = since_last_move.last();
        first.map_or(stored, |change| Timestamp(change.sent_at_ms))
    }

    /// Converts a decrypted envelope into the message that is delivered to consumers. Returns
    /// `None` if the stored data is corrupt.
    pub(super) fn apply(
        self,
        mut envelope: MessageEnvelope,
        queue: &QueueInfo,
    ) -> Option<MessageEnvelope> {
        // Build the SNS notification before changing the message ID, because the notification's
        // signature covers the original ID.
        if let Some(addressee) = &self.addressee {
            envelope = notification::delivered_envelope(envelope, addressee, queue)?;
        }
        // The runner of a delivery queue builds the notification later, and needs that ID too.
        if queue.name.is_internal() {
            return Some(envelope);
        }
        for change in self.id_changes {
            match change.kind? {
                Kind::MessageId(id) => envelope.id = MessageId(id.as_ref().try_into().ok()?),
                Kind::DeduplicatesById(_) => envelope.deduplication_id = envelope.id.to_string(),
            }
        }
        Some(envelope)
    }
}
