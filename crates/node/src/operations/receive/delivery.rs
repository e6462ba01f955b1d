//! What a receive hands out.

use std::collections::BTreeMap;

use squorum_proto::queue as proto;
use squorum_proto::queue::outcome::Kind;
use squorum_queue::StoredMessage;
use squorum_store::Store;
use squorum_types::service::{Delivery, QueueInfo, ReceivedMessage, ServiceError};
use squorum_types::{MessageEnvelope, PartitionId, ReceiptHandle, Timestamp};

use crate::error::internal;
use crate::operations::Gateway;
use crate::operations::sealing::OpenError;
use crate::operations::send::sequence_number;
use crate::proposals::{Applied, unexpected};

impl<S: Store> Gateway<S> {
    /// What a partition has handed out, with the means to undo it; none if it was nothing.
    pub(super) async fn delivery(
        &self,
        queue: &QueueInfo,
        partition: PartitionId,
        applied: Applied,
    ) -> Result<Option<Delivery>, ServiceError> {
        let Applied {
            kind,
            messages,
            receive,
            ..
        } = applied;
        let received = match kind {
            Kind::Received(received) => received,
            Kind::Released(_) => return Ok(None),
            other => return Err(unexpected(&other)),
        };
        let mut stored: BTreeMap<u64, StoredMessage> = messages
            .into_iter()
            .map(|message| (message.seq, message))
            .collect();
        let key = &self.cluster.receipt_handle_key;
        let fifo = queue.attributes.is_fifo();
        let mut handed_out = Vec::with_capacity(received.messages.len());
        let mut damaged = None;
        let has_effect = !received.messages.is_empty() || !received.attempt_hash.is_empty();
        for delivered in received.messages {
            // A message that is gone by now was deleted by another handle.
            let Some(message) = stored.remove(&delivered.seq) else {
                continue;
            };
            match self.open(queue, &message).await {
                Ok(envelope) => {
                    let sent_at = message.sent_at;
                    let handle = ReceiptHandle {
                        partition,
                        seq: delivered.seq,
                        delivery_number: delivered.delivery_number,
                    };
                    let handle = handle.encode(key);
                    handed_out.push(received_message(
                        handle, &delivered, envelope, sent_at, fifo,
                    ));
                }
                Err(OpenError::Closed(error)) => return Err(error),
                // It stays in flight, comes again, and ends with the dead letters: the others do not wait for it.
                Err(error) => {
                    tracing::error!(%error, queue = %queue.name, "a message is not handed out");
                    damaged = Some(error);
                }
            }
        }
        let receive = receive.ok_or_else(|| internal("a receive has no number"))?;
        let delivery = Delivery::new(handed_out, receive);
        match damaged {
            _ if !delivery.messages.is_empty() => Ok(Some(delivery)),
            Some(error) => {
                delivery.confirm();
                Err(internal(&error.to_string()))
            }
            None if has_effect => Ok(None),
            None => {
                // Spares the release.
                delivery.confirm();
                Ok(None)
            }
        }
    }
}

fn received_message(
    receipt_handle: String,
    delivered: &proto::DeliveredMessage,
    envelope: MessageEnvelope,
    sent_at: Timestamp,
    fifo: bool,
) -> ReceivedMessage {
    ReceivedMessage {
        id: envelope.id,
        receipt_handle,
        body: envelope.body,
        body_md5: envelope.body_md5,
        attributes: envelope.attributes,
        sender_id: envelope.sender_id,
        sent_at,
        first_received_at: Timestamp(delivered.first_received_at_ms),
        receive_count: delivered.receive_count,
        sequence_number: fifo.then(|| sequence_number(delivered.seq)),
        group_id: envelope.group_id,
        deduplication_id: envelope.deduplication_id,
        trace_header: envelope.trace_header,
        dead_letter_source: envelope.dead_letter_source,
    }
}
