//! Handles messages that arrive from another queue.
//!
//! A transferred message keeps its receive count, and in a standard queue it also keeps its
//! original send time. It is given a delivery row as soon as it arrives, so it looks like a message
//! that has been received and has become visible again.
//!
//! In a standard queue, a transferred message may therefore be older than the messages stored
//! before it. We normally find expired messages by scanning from the head of the partition until we
//! reach one that has not expired. That scan could miss a transferred message, so we also track
//! these messages in the expiry index.

use bytes::{Bytes, BytesMut};
use squorum_proto::queue::id_change::Kind;
use squorum_proto::queue::{
    DeliveryRow, Done, IdChange, Partition as PartitionName, TransferredMessage,
};
use squorum_store::{StoreError, Txn, View};
use squorum_types::{Feature, MessageId, Timestamp};

use super::{Partition, State};
use crate::keys::{INDEXED_LANE, ORDINARY_LANE};
use crate::step::Step;
use crate::stored_message::MessageHead;

/// Field numbers of `MessageEnvelope` in `queue.proto`.
const ENVELOPE_DEAD_LETTER_SOURCE: u32 = 10;
const ENVELOPE_ID_CHANGES: u32 = 12;
const ENVELOPE_CAUSE: u32 = 13;

impl Partition {
    /// Stores a message transferred from another queue, and sets `dead_letter_source` and `cause` in
    /// its envelope.
    pub(crate) fn accept_transfer<T: Txn>(
        &mut self,
        step: &mut Step<'_, T>,
        message: &TransferredMessage,
    ) -> Result<(), StoreError> {
        // Set the field by appending it to the encoded envelope, which saves us from decoding the
        // envelope. Protobuf uses the last occurrence of a field, even if it is empty.
        let source = &message.dead_letter_source;
        let mut envelope = BytesMut::from(&message.envelope[..]);
        prost::encoding::string::encode(ENVELOPE_DEAD_LETTER_SOURCE, source, &mut envelope);
        if let Some(cause) = &message.cause {
            prost::encoding::bytes::encode(ENVELOPE_CAUSE, cause, &mut envelope);
        }
        if let Some(change) = self.id_change(step, message) {
            prost::encoding::message::encode(ENVELOPE_ID_CHANGES, &change, &mut envelope);
        }
        if message.r#move.is_some() {
            return self.store_as_new(step, message, &envelope);
        }
        self.store_with_history(step, message, message.source, &envelope)
    }

    /// Returns the change to make to a transferred message's IDs, or `None` if they stay the same.
    ///
    /// As on AWS, a message gets a new message ID when a move task redrives it. When a FIFO message
    /// is dead-lettered, its message ID becomes its deduplication ID.
    fn id_change<T>(&self, step: &Step<'_, T>, message: &TransferredMessage) -> Option<IdChange> {
        let kind = if !Feature::NewIdsOnMove.is_enabled_at(step.feature_level) {
            None
        } else if message.r#move.is_some() {
            let id = MessageId::for_moved_message(self.id, self.row.next_seq, step.now.0);
            Some(Kind::MessageId(Bytes::copy_from_slice(&id.0)))
        } else {
            (step.settings.fifo).then_some(Kind::DeduplicatesById(Done {}))
        };
        kind.map(|kind| IdChange {
            kind: Some(kind),
            sent_at_ms: message.sent_at_ms,
        })
    }

    /// Puts a message back into this partition because its destination queue no longer exists. The
    /// message is unchanged, but it goes to the end of the partition.
    pub(crate) fn restore_transfer<T: Txn>(
        &mut self,
        step: &mut Step<'_, T>,
        message: &TransferredMessage,
    ) -> Result<(), StoreError> {
        let origin = match &message.r#move {
            Some(redrive) if message.receive_count > 0 => redrive.origin,
            Some(_) => return self.store_as_new(step, message, &message.envelope),
            None => None,
        };
        self.store_with_history(step, message, origin, &message.envelope)
    }

    /// Stores a transferred message as if it had just been sent.
    fn store_as_new<T: Txn>(
        &mut self,
        step: &mut Step<'_, T>,
        message: &TransferredMessage,
        envelope: &[u8],
    ) -> Result<(), StoreError> {
        let seq = self.take_seq(step);
        let sent_at = self.send_time(step);
        let fifo = step.settings.fifo;
        let tenant = if fifo { 0 } else { message.tenant };
        let head = MessageHead {
            sent_at,
            due: sent_at,
            group_id: message.group_id.clone(),
            tenant,
        };
        let lane = if tenant == 0 {
            ORDINARY_LANE
        } else {
            INDEXED_LANE
        };
        let key = self.keys.message(lane, seq);
        step.insert_copy(key, &head, envelope);
        if fifo {
            return self.join_group(step, &message.group_id, seq);
        }
        self.add_new_visible(step, seq, tenant)
    }

    fn store_with_history<T: Txn>(
        &mut self,
        step: &mut Step<'_, T>,
        message: &TransferredMessage,
        source: Option<PartitionName>,
        envelope: &[u8],
    ) -> Result<(), StoreError> {
        let fifo = step.settings.fifo;
        let seq = self.take_seq(step);
        let sent_at = if fifo {
            self.send_time(step)
        } else {
            // If the wall clock has been adjusted, the original send time may be in the future.
            // Clamp it to the current time, so that it cannot be later than the next message's send
            // time.
            Timestamp(step.to_log_ms(message.sent_at_ms)).min(step.now)
        };
        let lane = if fifo { ORDINARY_LANE } else { INDEXED_LANE };
        let tenant = if fifo { 0 } else { message.tenant };
        let head = MessageHead {
            sent_at,
            due: sent_at,
            group_id: message.group_id.clone(),
            tenant,
        };
        let key = self.keys.message(lane, seq);
        step.insert_copy(key, &head, envelope);
        let delivery = DeliveryRow {
            receive_count: message.receive_count,
            first_received_at_ms: step.to_log_ms(message.first_received_at_ms),
            lane,
            group_id: message.group_id.clone(),
            sent_at_ms: if fifo { 0 } else { sent_at.0 },
            source,
            tenant,
            ..DeliveryRow::default()
        };
        if fifo {
            self.put_delivery(step, seq, &delivery);
            return self.join_group(step, &message.group_id, seq);
        }
        self.row.last_indexed_seq = seq;
        let floor = &mut self.row.expiry_floor;
        if *floor == 0 {
            *floor = u64::MAX;
        }
        let expiry = (sent_at.0, seq);
        self.expiries
            .insert(step.txn, self.keys, floor, expiry, Bytes::new());
        self.put_visible(step, seq, State::Absent, delivery)
    }

    /// Removes transferred messages whose retention period has expired. Returns `true` if the step
    /// budget ran out, in which case there may be more to remove.
    pub(super) fn expire_arrivals<T: Txn>(
        &mut self,
        step: &mut Step<'_, T>,
    ) -> Result<bool, StoreError> {
        for _ in 0..step.limits.step_budget {
            let first = self.oldest_arrival(step.txn)?;
            let Some((_, seq)) = first.filter(|(sent_at, _)| step.is_expired(*sent_at)) else {
                return Ok(false);
            };
            let delivery = self.required_delivery_row(step.txn, seq)?;
            self.remove_received(step, seq, delivery)?;
            step.discards.retention += 1;
        }
        Ok(true)
    }

    /// Returns the send time and sequence number of the oldest message in the expiry index.
    pub(super) fn oldest_arrival<V: View>(
        &mut self,
        view: &V,
    ) -> Result<Option<(Timestamp, u64)>, StoreError> {
        // A floor of 0 means that no message has ever been transferred to this partition. Skip the
        // lookup in that case, because it would overwrite the floor.
        if self.row.expiry_floor == 0 {
            return Ok(None);
        }
        let floor = &mut self.row.expiry_floor;
        let first = self.expiries.first(view, self.keys, floor)?;
        Ok(first.map(|((sent_at_ms, seq), _)| (Timestamp(sent_at_ms), seq)))
    }
}
