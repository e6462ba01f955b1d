//! What every delivery does, standard or FIFO.

use squorum_proto::queue::{DeliveredMessage, DeliveryRow};
use squorum_store::{StoreError, Txn};

use super::fifo::GroupOrder;
use super::{Partition, State};
use crate::rows;
use crate::step::Step;
use crate::stored_message::StoredMessage;

/// From this count on, a standard message that comes back goes behind the others (AWS's
/// documentation).
const BACK_OF_QUEUE_RECEIVE_COUNT: u64 = 3;

/// A message chosen for delivery.
#[derive(Debug)]
pub(crate) struct Candidate {
    pub(crate) seq: u64,
    pub(crate) lane: u32,
    /// Standard only; 0 if there is none.
    pub(crate) tenant: u32,
    /// `None` before its first delivery.
    pub(crate) delivery: Option<DeliveryRow>,
    /// FIFO only.
    pub(crate) group_id: String,
    /// The message's row, if the scan has read it and bodies are wanted.
    pub(crate) message: Option<StoredMessage>,
}

impl Candidate {
    /// One that was never received and has neither tenant nor group.
    pub(crate) fn fresh(seq: u64, lane: u32) -> Candidate {
        Candidate {
            seq,
            lane,
            tenant: 0,
            delivery: None,
            group_id: String::new(),
            message: None,
        }
    }

    /// Its state at this order of an index.
    pub(super) fn ready(&self, order: u64) -> State {
        State::ready(self.tenant, order, self.lane)
    }
}

impl Partition {
    /// Hands a visible message out. Whoever calls has taken it from the index that made it visible.
    pub(crate) fn deliver<T: Txn>(
        &mut self,
        step: &mut Step<'_, T>,
        candidate: Candidate,
        visibility_timeout_ms: u64,
    ) -> Result<DeliveredMessage, StoreError> {
        let Candidate {
            seq,
            lane,
            tenant,
            delivery,
            group_id,
            message,
        } = candidate;
        if step.wants_bodies {
            let message = match message {
                Some(message) => Some(message),
                None => self.read_message(step, lane, seq)?,
            };
            step.messages.extend(message);
        }
        let (now, has_row) = (step.now.0, delivery.is_some());
        let mut delivery = delivery.unwrap_or(DeliveryRow {
            first_received_at_ms: now,
            lane,
            tenant,
            group_id,
            ..DeliveryRow::default()
        });
        assert!(
            delivery.deadline_ms == 0,
            "a message in flight is not handed out"
        );
        if std::mem::take(&mut delivery.is_deferred) && delivery.receive_count == 0 {
            delivery.first_received_at_ms = now;
        }
        delivery.delivery_number = *step.next_delivery_number;
        *step.next_delivery_number += 1;
        delivery.receive_count += 1;
        delivery.received_at_ms = now;
        let delivered = DeliveredMessage {
            seq,
            delivery_number: delivery.delivery_number,
            receive_count: delivery.receive_count,
            first_received_at_ms: step.shown_ms(delivery.first_received_at_ms),
            lane,
        };
        if visibility_timeout_ms == 0 {
            // The message stays visible: only its receive count shows the delivery.
            self.put_visible(step, seq, State::Visible, delivery)?;
        } else {
            let deadline_ms = now.saturating_add(visibility_timeout_ms);
            self.change_state(
                step,
                seq,
                State::Visible,
                in_flight(&mut delivery, deadline_ms),
            )?;
            match has_row {
                true => self.put_delivery(step, seq, &delivery),
                false => self.insert_delivery(step, seq, &delivery),
            }
        }
        Ok(delivered)
    }

    /// Hides a message that was received, and is in flight or visible again, until `deadline_ms`.
    pub(crate) fn hide_until<T: Txn>(
        &mut self,
        step: &mut Step<'_, T>,
        seq: u64,
        mut delivery: DeliveryRow,
        deadline_ms: u64,
    ) -> Result<(), StoreError> {
        let from = self.state_of(step, seq, &delivery);
        self.change_state(step, seq, from, in_flight(&mut delivery, deadline_ms))?;
        self.put_delivery(step, seq, &delivery);
        Ok(())
    }

    /// Makes a message visible again.
    pub(super) fn put_visible<T: Txn>(
        &mut self,
        step: &mut Step<'_, T>,
        seq: u64,
        from: State,
        mut delivery: DeliveryRow,
    ) -> Result<(), StoreError> {
        delivery.deadline_ms = 0;
        if !step.settings.fifo {
            let back =
                delivery.is_deferred || delivery.receive_count >= BACK_OF_QUEUE_RECEIVE_COUNT;
            delivery.ready_order = if back { self.take_back_place() } else { seq };
        }
        self.change_state(step, seq, from, self.state_of(step, seq, &delivery))?;
        self.put_delivery(step, seq, &delivery);
        Ok(())
    }

    pub(super) fn put_delivery<T: Txn>(
        &mut self,
        step: &mut Step<'_, T>,
        seq: u64,
        delivery: &DeliveryRow,
    ) {
        self.missing_deliveries.forget(seq);
        rows::put(step.txn, self.keys.delivery(seq), delivery);
    }

    fn insert_delivery<T: Txn>(
        &mut self,
        step: &mut Step<'_, T>,
        seq: u64,
        delivery: &DeliveryRow,
    ) {
        self.missing_deliveries.forget(seq);
        rows::insert(step.txn, self.keys.delivery(seq), delivery);
    }

    /// Ends a delivery: the message in flight becomes visible.
    pub(crate) fn return_from_flight<T: Txn>(
        &mut self,
        step: &mut Step<'_, T>,
        seq: u64,
        delivery: DeliveryRow,
    ) -> Result<(), StoreError> {
        self.end_flight(step, seq, delivery, GroupOrder::Last)
    }

    fn end_flight<T: Txn>(
        &mut self,
        step: &mut Step<'_, T>,
        seq: u64,
        delivery: DeliveryRow,
        order: GroupOrder,
    ) -> Result<(), StoreError> {
        assert!(delivery.deadline_ms > 0, "the message is in flight");
        let group_id = delivery.group_id.clone();
        self.put_visible(step, seq, self.state_of(step, seq, &delivery), delivery)?;
        if step.settings.fifo {
            self.head_appears(step, &group_id, seq, order)?;
        }
        Ok(())
    }

    /// Undoes a delivery as if it had not been: the message in flight becomes visible with its
    /// count as before.
    pub(crate) fn undo_delivery<T: Txn>(
        &mut self,
        step: &mut Step<'_, T>,
        seq: u64,
        mut delivery: DeliveryRow,
    ) -> Result<(), StoreError> {
        assert!(delivery.receive_count > 0, "a delivery was counted");
        delivery.receive_count -= 1;
        // No handle has number 0, so the handle of the delivery that is undone becomes invalid.
        delivery.delivery_number = 0;
        if delivery.receive_count > 0 {
            return self.end_flight(step, seq, delivery, GroupOrder::OfHead);
        }
        assert!(delivery.deadline_ms > 0, "the message is in flight");
        let from = self.state_of(step, seq, &delivery);
        self.change_state(step, seq, from, State::Visible)?;
        step.txn.delete(self.keys.delivery(seq));
        if step.settings.fifo {
            return self.head_appears(step, &delivery.group_id, seq, GroupOrder::OfHead);
        }
        // The cursor has passed it, so an index must know it.
        let ready = State::ready(delivery.tenant, seq, delivery.lane);
        self.change_state(step, seq, State::Visible, ready)
    }

    pub(crate) fn read_message<T: Txn>(
        &self,
        step: &Step<'_, T>,
        lane: u32,
        seq: u64,
    ) -> Result<Option<StoredMessage>, StoreError> {
        let row = step.txn.get(&self.keys.message(lane, seq))?;
        row.map(|row| StoredMessage::decode(seq, row)).transpose()
    }
}

/// Gives a delivery its deadline, and answers its state from then on.
fn in_flight(delivery: &mut DeliveryRow, deadline_ms: u64) -> State {
    assert!(deadline_ms > 0, "a deadline lies after the epoch");
    (delivery.deadline_ms, delivery.ready_order) = (deadline_ms, 0);
    State::InFlight {
        tenant: delivery.tenant,
        deadline_ms,
    }
}
