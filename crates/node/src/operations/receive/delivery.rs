//! What a receive hands out.

use std::collections::BTreeMap;
use std::sync::Arc;

use squorum_proto::queue as proto;
use squorum_proto::queue::outcome::Kind;
use squorum_queue::StoredMessage;
use squorum_store::Store;
use squorum_types::service::{Delivery, QueueInfo, ReceivedMessage, ServiceError};
use squorum_types::{MessageEnvelope, PartitionId, ReceiptHandle, ReceiptHandleKey, Timestamp};

use super::Wanted;
use crate::encryption::{OpenError, label_of};
use crate::error::internal;
use crate::operations::Gateway;
use crate::operations::send::sequence_number;
use crate::proposals::{CommandResult, unexpected};

/// The messages of one receive, sorted by whether they could be decrypted.
#[derive(Default)]
struct Opened {
    readable: Vec<ReceivedMessage>,
    /// Messages whose key is unavailable and, in a FIFO queue, those behind them in their groups.
    unreadable: Vec<proto::DeliveryReference>,
    key_error: Option<ServiceError>,
    damage: Option<OpenError>,
}

impl<S: Store> Gateway<S> {
    /// What a partition has handed out, with the means to undo it; none if it was nothing.
    pub(super) async fn delivery(
        &self,
        queue: &Arc<QueueInfo>,
        partition: PartitionId,
        wanted: &Wanted,
        applied: CommandResult,
    ) -> Result<Option<Delivery>, ServiceError> {
        let received = match applied.kind {
            Kind::Received(received) => received,
            Kind::Released(_) => return Ok(None),
            other => return Err(unexpected(&other)),
        };
        let receive = applied.receive;
        let receive = receive.ok_or_else(|| internal("a receive has no number"))?;
        let has_effect = !received.messages.is_empty() || !received.attempt_hash.is_empty();
        let (delivered, stored) = (&received.messages, applied.messages);
        let keys = match self.cluster_keys.receipt_handle_keys() {
            Ok(keys) => keys,
            Err(error) => {
                // Undoes the receive.
                drop(Delivery::new(Vec::new(), receive));
                return Err(error);
            }
        };
        let opened = self.open_all(queue, partition, wanted, delivered, stored, &keys.current);
        let opened = opened.await;
        // From here on, returning an error undoes the receive unless it is confirmed.
        let delivery = Delivery::new(opened.readable, receive);
        if let Some(error) = &opened.key_error {
            if !self.can_defer() {
                return Err(error.clone());
            }
            let attempt = received.attempt_hash;
            Box::pin(self.defer(queue, partition, opened.unreadable, attempt)).await?;
        }
        let damage = opened.damage.map(|error| internal(&error.to_string()));
        match opened.key_error.or(damage) {
            _ if !delivery.messages.is_empty() => Ok(Some(delivery)),
            Some(error) => {
                delivery.confirm();
                Err(error)
            }
            None if has_effect => Ok(None),
            None => {
                // Spares the release.
                delivery.confirm();
                Ok(None)
            }
        }
    }

    async fn open_all(
        &self,
        queue: &QueueInfo,
        partition: PartitionId,
        wanted: &Wanted,
        deliveries: &[proto::DeliveredMessage],
        stored: Vec<StoredMessage>,
        handle_key: &ReceiptHandleKey,
    ) -> Opened {
        let mut stored: BTreeMap<u64, StoredMessage> = stored
            .into_iter()
            .map(|message| (message.seq, message))
            .collect();
        let fifo = queue.attributes.is_fifo();
        let kms_deadline = self.kms_deadline(queue, wanted);
        let mut opened = Opened::default();
        opened.readable.reserve(deliveries.len());
        let mut waiting_groups = Vec::new();
        for delivered in deliveries {
            let (seq, delivery_number) = (delivered.seq, delivered.delivery_number);
            // A message that is gone by now was deleted by another handle.
            let Some(message) = stored.remove(&seq) else {
                continue;
            };
            let reference = proto::DeliveryReference {
                seq,
                delivery_number,
            };
            match self.encryptor.open(queue, &message, kms_deadline).await {
                Ok((envelope, _)) if fifo && waiting_groups.contains(&envelope.group_id) => {
                    opened.unreadable.push(reference);
                }
                Ok((envelope, sent_at)) => {
                    let handle = ReceiptHandle {
                        partition,
                        seq,
                        delivery_number,
                    };
                    let handle = handle.encode(handle_key);
                    let message = received_message(handle, delivered, envelope, sent_at, fifo);
                    opened.readable.push(message);
                }
                Err(OpenError::Closed(error)) => {
                    waiting_groups.extend(label_of(&message).map(|(_, group)| group));
                    opened.unreadable.push(reference);
                    opened.key_error = Some(error);
                }
                // It stays in flight, comes again, and ends with the dead letters: the others do not wait for it.
                Err(error) => {
                    tracing::error!(%error, queue = %queue.name, "a message is not handed out");
                    opened.damage = Some(error);
                }
            }
        }
        opened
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
