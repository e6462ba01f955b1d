//! Builds the response to a receive from the messages that a shard returned.
//!
//! If the receive moved messages to a dead-letter queue, the response waits for them to arrive,
//! because applications often check that queue as soon as the receive returns.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::sync::atomic::Ordering;
use std::time::Duration;

use squorum_proto::queue as proto;
use squorum_proto::queue::outcome::Kind;
use squorum_queue::{StoredMessage, read_outbox_targets};
use squorum_types::service::{Delivery, QueueInfo, ReceivedMessage, ServiceError};
use squorum_types::{
    MessageEnvelope, PartitionId, ReceiptHandle, ReceiptHandleKey, ShardId, Timestamp,
};
use tokio::time::Instant;

use super::ReceiveParams;
use super::encrypted::ONLY_STUBS;
use crate::encryption::{DecryptError, id_and_group};
use crate::error::internal;
use crate::operations::Gateway;
use crate::operations::send::sequence_number;
use crate::requests::{CommandResult, unexpected};
use crate::shards::ShardHandle;

/// Maximum time to wait for messages to reach the dead-letter queue.
///
/// The transfer needs two commits and normally takes a few milliseconds. It takes longer if the
/// target shard has no leader, but we do not hold up the receive for an election.
pub(super) const ARRIVAL_TIMEOUT: Duration = Duration::from_millis(200);
/// Timeout for the RPC to the leader. The leader responds within `ARRIVAL_TIMEOUT` unless it is
/// hung.
const RPC_TIMEOUT: Duration = Duration::from_millis(250);
const ARRIVAL_PAUSE: Duration = Duration::from_millis(1);

/// The messages that a receive returned, split into those that could be decrypted and those that
/// could not.
#[derive(Default)]
struct Decrypted {
    readable: Vec<ReceivedMessage>,
    /// The stubs, and the messages whose key is unavailable. In a FIFO queue, this also includes the
    /// later messages in the same groups.
    unreadable: Vec<proto::DeliveryReference>,
    key_error: Option<ServiceError>,
    corruption: Option<DecryptError>,
}

impl Gateway {
    /// Decrypts the messages that the shard returned for a receive. Returns `None` if there are no
    /// messages to deliver.
    ///
    /// Dropping the returned [`Delivery`] without confirming it undoes the receive.
    pub(super) async fn delivery(
        &self,
        queue: &Arc<QueueInfo>,
        partition: PartitionId,
        params: &ReceiveParams,
        applied: CommandResult,
    ) -> Result<Option<Delivery>, ServiceError> {
        let received = match applied.kind {
            Kind::Received(received) => received,
            Kind::Released(_) => return Ok(None),
            other => return Err(unexpected(&other)),
        };
        let receive = applied.receive;
        let receive = receive.ok_or_else(|| {
            internal("the shard returned a receive result without a sequence number")
        })?;
        let has_effect = !received.messages.is_empty() || !received.attempt_hash.is_empty();
        let (delivered, stored) = (&received.messages, applied.messages);
        let keys = match self.cluster_keys.receipt_handle_keys() {
            Ok(keys) => keys,
            Err(error) => {
                // Undo the receive by dropping a delivery without confirming it.
                drop(Delivery::new(Vec::new(), receive));
                return Err(error);
            }
        };
        let decrypted =
            self.decrypt_all(queue, partition, params, delivered, stored, &keys.current);
        let decrypted = decrypted.await;
        // From this point on, an early return drops `delivery`, which undoes the receive unless it
        // has been confirmed.
        let delivery = Delivery::new(decrypted.readable, receive);
        let has_unreadable = !decrypted.unreadable.is_empty();
        let skipped = decrypted.key_error.or(has_unreadable.then_some(ONLY_STUBS));
        if skipped.is_some() {
            let attempt = received.attempt_hash;
            Box::pin(self.defer(queue, partition, decrypted.unreadable, attempt)).await?;
        }
        let corruption = decrypted
            .corruption
            .map(|error| internal(&error.to_string()));
        match skipped.or(corruption) {
            _ if !delivery.messages.is_empty() => Ok(Some(delivery)),
            Some(error) => {
                delivery.confirm();
                Err(error)
            }
            None if has_effect => Ok(None),
            None => {
                // The receive changed nothing, so there is nothing to undo. Confirm the delivery
                // anyway, because dropping an unconfirmed delivery would propose a command to undo
                // the receive.
                delivery.confirm();
                Ok(None)
            }
        }
    }

    async fn decrypt_all(
        &self,
        queue: &QueueInfo,
        partition: PartitionId,
        params: &ReceiveParams,
        deliveries: &[proto::DeliveredMessage],
        stored: Vec<StoredMessage>,
        handle_key: &ReceiptHandleKey,
    ) -> Decrypted {
        let mut stored: BTreeMap<u64, StoredMessage> = stored
            .into_iter()
            .map(|message| (message.seq, message))
            .collect();
        let fifo = queue.attributes.is_fifo();
        let kms_deadline = self.kms_deadline(queue, params);
        let mut decrypted = Decrypted::default();
        decrypted.readable.reserve(deliveries.len());
        let mut blocked_groups = Vec::new();
        for delivered in deliveries {
            let (seq, delivery_number) = (delivered.seq, delivered.delivery_number);
            // Skip the message if it is gone. A consumer may have deleted it in the meantime, using
            // the receipt handle from an earlier receive.
            let Some(message) = stored.remove(&seq) else {
                continue;
            };
            let reference = proto::DeliveryReference {
                seq,
                delivery_number,
            };
            match self
                .encryptor
                .decrypt_message(queue, &message, kms_deadline)
                .await
            {
                Ok((envelope, _)) if fifo && blocked_groups.contains(&envelope.group_id) => {
                    decrypted.unreadable.push(reference);
                }
                Ok((envelope, sent_at)) => {
                    let handle = ReceiptHandle {
                        partition,
                        seq,
                        delivery_number,
                    };
                    let handle = handle.encode(handle_key, self.groups.meta.level());
                    let message = received_message(handle, delivered, envelope, sent_at, fifo);
                    decrypted.readable.push(message);
                }
                Err(DecryptError::KeyUnavailable(error)) => {
                    blocked_groups.extend(id_and_group(&message).map(|(_, group)| group));
                    decrypted.unreadable.push(reference);
                    decrypted.key_error = Some(error);
                }
                Err(DecryptError::Damaged) => {
                    self.damage.has_received_stub.store(true, Ordering::Relaxed);
                    blocked_groups.extend(id_and_group(&message).map(|(_, group)| group));
                    decrypted.unreadable.push(reference);
                }
                // A corrupt message must not prevent the other messages from being delivered, so we
                // skip it. The corrupt message is received again each time its visibility timeout
                // expires, and eventually moves to the dead-letter queue.
                Err(error) => {
                    tracing::error!(%error, queue = %queue.name, "could not deliver a corrupt message");
                    decrypted.corruption = Some(error);
                }
            }
        }
        decrypted
    }

    /// Waits briefly until the messages that have already left `partition` have reached their
    /// target queues.
    pub async fn await_dead_letters(&self, queue: &QueueInfo, partition: PartitionId) {
        if let Ok(shard) = self.shard_of(queue, partition) {
            self.await_transfers(shard).await;
        }
    }

    /// Waits briefly until the messages in a shard's outbox have reached their target queues.
    pub(in crate::operations) async fn await_transfers(&self, handle: &ShardHandle) {
        let shard = handle.id;
        match handle.leadership().leader {
            Some(leader) if leader != handle.node() => {
                let transferred = self.cluster.leaders.transferred(leader, shard);
                let _ =
                    tokio::time::timeout(self.time_limits().scale(RPC_TIMEOUT), transferred).await;
            }
            _ => self.transferred(shard).await,
        }
    }

    /// Waits briefly until every message that is currently in the shard's outbox has been
    /// transferred, according to the local replica.
    pub(crate) async fn transferred(&self, shard: ShardId) {
        let deadline = Instant::now() + self.time_limits().scale(ARRIVAL_TIMEOUT);
        // Read errors can be ignored here, because a state store failure stops the node.
        let Ok(initial) = read_outbox_targets(&self.groups.store, shard) else {
            return;
        };
        while Instant::now() < deadline {
            let Ok(pending) = read_outbox_targets(&self.groups.store, shard) else {
                return;
            };
            let has_arrived = initial.iter().all(|(target, numbers)| {
                let first = pending.get(target).map(|pending| pending.start);
                first.is_none_or(|first| first >= numbers.end)
            });
            if has_arrived {
                return;
            }
            tokio::time::sleep(ARRIVAL_PAUSE).await;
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
