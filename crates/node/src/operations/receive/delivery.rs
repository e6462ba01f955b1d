//! Builds the response to a receive from the messages that a shard returned.
//!
//! If the receive moved messages to a dead-letter queue, the response waits for them to arrive,
//! because applications often check that queue as soon as the receive returns.

use std::collections::BTreeMap;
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

use super::Receive;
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
const ARRIVAL_TIMEOUT: Duration = Duration::from_millis(200);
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

/// The result of a receive from one partition.
pub(super) enum Found {
    /// Dropping the delivery without confirming it undoes the receive.
    Messages(Delivery),
    Nothing,
    OnlyStubs,
}

impl Receive<'_> {
    /// Builds a delivery from the shard's result for a receive.
    pub(super) async fn deliver(
        &self,
        partition: PartitionId,
        applied: CommandResult,
    ) -> Result<Found, ServiceError> {
        let (gateway, queue, moved) = (self.gateway, &self.queue, applied.moved);
        let found = self.decrypt(partition, applied).await?;
        if let Found::Messages(delivery) = &found
            && queue.partition_count > 1
        {
            let readiness = gateway.shard_of(queue, partition)?.readiness(partition);
            readiness.record_age(partition, self.age_of(delivery));
        }
        if moved {
            let total_max = gateway.time_limits().scale(ARRIVAL_TIMEOUT);
            let wait = gateway.await_dead_letters(queue, partition);
            Box::pin(self.arrival_waits.spend(total_max, wait)).await;
        }
        Ok(found)
    }

    /// Returns the age of the last message that is delivered for the first time, or zero if there is
    /// none. The age of any other message says nothing about the backlog.
    pub(super) fn age_of(&self, delivery: &Delivery) -> Duration {
        let last = delivery.messages.iter().rfind(|it| it.receive_count == 1);
        let age_ms = last.map_or(0, |it| self.gateway.node.meta.wall().ms_since(it.sent_at));
        Duration::from_millis(age_ms)
    }

    async fn decrypt(
        &self,
        partition: PartitionId,
        applied: CommandResult,
    ) -> Result<Found, ServiceError> {
        let received = match applied.kind {
            Kind::Received(received) => received,
            Kind::Released(_) => return Ok(Found::Nothing),
            other => return Err(unexpected(&other)),
        };
        let receive = applied.receive;
        let receive = receive.ok_or_else(|| {
            internal("the shard returned a receive result without a sequence number")
        })?;
        let has_effect = !received.messages.is_empty() || !received.attempt_hash.is_empty();
        let (delivered, stored) = (&received.messages, applied.messages);
        // From this point on, an early return drops `receive`, which undoes it.
        let keys = self.gateway.node.cluster_keys.receipt_handle_keys()?;
        let decrypted = self.decrypt_all(partition, delivered, stored, &keys.current);
        let decrypted = decrypted.await;
        let delivery = Delivery::new(decrypted.readable, receive);
        let has_unreadable = !decrypted.unreadable.is_empty();
        if has_unreadable {
            Box::pin(self.defer(partition, decrypted.unreadable, received.attempt_hash)).await?;
        }
        let nothing = match (decrypted.key_error, decrypted.corruption) {
            _ if !delivery.messages.is_empty() => return Ok(Found::Messages(delivery)),
            (Some(error), _) => Err(error),
            _ if has_unreadable => Ok(Found::OnlyStubs),
            (_, Some(error)) => Err(internal(&error.to_string())),
            _ if has_effect => return Ok(Found::Nothing),
            _ => Ok(Found::Nothing),
        };
        // There is nothing to undo, and dropping the delivery would propose a command to do so.
        delivery.confirm();
        nothing
    }

    async fn decrypt_all(
        &self,
        partition: PartitionId,
        deliveries: &[proto::DeliveredMessage],
        stored: Vec<StoredMessage>,
        handle_key: &ReceiptHandleKey,
    ) -> Decrypted {
        let (node, queue) = (&self.gateway.node, &self.queue);
        let mut stored: BTreeMap<u64, StoredMessage> = stored
            .into_iter()
            .map(|message| (message.seq, message))
            .collect();
        let fifo = queue.attributes.is_fifo();
        let kms_deadline = self.kms_deadline();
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
            match node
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
                    let handle = handle.encode(handle_key, node.meta.level());
                    let message = received_message(handle, delivered, envelope, sent_at, fifo);
                    decrypted.readable.push(message);
                }
                Err(DecryptError::KeyUnavailable(error)) => {
                    blocked_groups.extend(id_and_group(&message).map(|(_, group)| group));
                    decrypted.unreadable.push(reference);
                    decrypted.key_error = Some(error);
                }
                Err(DecryptError::Damaged) => {
                    node.damage.has_received_stub.store(true, Ordering::Relaxed);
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
}

impl Gateway {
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
                let transferred = self.node.leaders.transferred(leader, shard);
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
        let Ok(initial) = read_outbox_targets(&self.node.store, shard) else {
            return;
        };
        while Instant::now() < deadline {
            let Ok(pending) = read_outbox_targets(&self.node.store, shard) else {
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
