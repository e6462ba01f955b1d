//! Delivery logic shared by standard and FIFO queues.

use squorum_proto::queue::{CauseKind, DeliveredMessage, DeliveryRow};
use squorum_store::{StoreError, Txn};

use super::confirmation::close_delivery;
use super::fifo::GroupOrder;
use super::{CommandId, Partition, State};
use crate::rows;
use crate::step::Step;
use crate::stored_message::StoredMessage;

/// Once a message in a standard queue has been received this many times, it goes to the back of the
/// queue whenever it becomes visible again. The value comes from the AWS documentation.
const BACK_OF_QUEUE_RECEIVE_COUNT: u64 = 3;

/// A message selected for delivery.
#[derive(Debug)]
pub(crate) struct Candidate {
    pub(crate) seq: u64,
    pub(crate) lane: u32,
    /// The message's tenant, or 0 if it has none. Always 0 in a FIFO queue.
    pub(crate) tenant: u32,
    /// The message's delivery row, or `None` if it has never been delivered.
    pub(crate) delivery: Option<DeliveryRow>,
    /// The message group ID. Empty in a standard queue.
    pub(crate) group_id: String,
    /// The stored message, if the caller needs bodies and the scan has already read it.
    pub(crate) message: Option<StoredMessage>,
}

impl Candidate {
    /// Creates a candidate for a message that has never been received and has no tenant or group.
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

    /// Returns the `Ready` state for this message, with `order` as its position in the queue.
    pub(super) fn ready(&self, order: u64) -> State {
        State::ready(self.tenant, order, self.lane)
    }
}

impl Partition {
    /// Delivers a visible message to a consumer. If the message was in an index of visible
    /// messages, the caller must already have removed it from there.
    pub(crate) fn deliver<T: Txn>(
        &mut self,
        step: &mut Step<'_, T>,
        candidate: Candidate,
        visibility_timeout_ms: u64,
        receive: CommandId,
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
            self.add_to_response(step, lane, seq, message)?;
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
            "cannot deliver a message that is already in flight"
        );
        step.close_confirmed(&mut delivery);
        let was_deferred = std::mem::take(&mut delivery.is_deferred);
        let was_changed = std::mem::take(&mut delivery.is_visibility_changed);
        delivery.is_hidden_by_older_handle = false;
        delivery.cause.clear();
        if (was_deferred || was_changed) && delivery.receive_count == 0 {
            delivery.first_received_at_ms = now;
        }
        delivery.delivery_number = *step.next_delivery_number;
        *step.next_delivery_number += 1;
        delivery.receive_count += 1;
        delivery.received_at_ms = now;
        step.open_receive(&mut delivery, receive);
        let delivered = DeliveredMessage {
            seq,
            delivery_number: delivery.delivery_number,
            receive_count: delivery.receive_count,
            first_received_at_ms: step.to_wall_ms(delivery.first_received_at_ms),
            lane,
        };
        if visibility_timeout_ms == 0 {
            // With a timeout of zero, the message stays visible. The only effect of the delivery is
            // to increase its receive count.
            step.record_end(&mut delivery, CauseKind::TimedOut, now);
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

    /// Adds a message to the response, and reads it first unless the scan has already done so.
    fn add_to_response<T: Txn>(
        &self,
        step: &mut Step<'_, T>,
        lane: u32,
        seq: u64,
        message: Option<StoredMessage>,
    ) -> Result<(), StoreError> {
        let message = match message {
            Some(message) => Some(message),
            None => self.read_message(step, lane, seq)?,
        };
        if message.as_ref().is_some_and(StoredMessage::is_stub) {
            step.stubs.push(self.keys.message(lane, seq));
        }
        step.messages.extend(message);
        Ok(())
    }

    /// Hides a previously received message until `deadline_ms`. The message may be in any state.
    ///
    /// Under `max-in-flight`, another message may have taken the place of one that has timed out, so
    /// that one waits instead of returning to flight. So does a message that no consumer holds.
    pub(crate) fn hide_until<T: Txn>(
        &mut self,
        step: &mut Step<'_, T>,
        seq: u64,
        mut delivery: DeliveryRow,
        deadline_ms: u64,
    ) -> Result<(), StoreError> {
        let has_no_place = delivery.deadline_ms == 0 || delivery.is_deferred;
        if delivery.is_waiting || (has_no_place && step.controls().limits.in_flight_max.is_some()) {
            return self.wait_until(step, seq, delivery, deadline_ms);
        }
        let from = self.state_of(step, seq, &delivery);
        self.change_state(step, seq, from, in_flight(&mut delivery, deadline_ms))?;
        self.put_delivery(step, seq, &delivery);
        Ok(())
    }

    /// Makes a previously received message visible again.
    pub(super) fn put_visible<T: Txn>(
        &mut self,
        step: &mut Step<'_, T>,
        seq: u64,
        from: State,
        mut delivery: DeliveryRow,
    ) -> Result<(), StoreError> {
        (delivery.deadline_ms, delivery.retry_at_ms) = (0, 0);
        delivery.is_waiting = false;
        if !step.settings.fifo {
            let back =
                delivery.is_deferred || delivery.receive_count >= BACK_OF_QUEUE_RECEIVE_COUNT;
            delivery.ready_order = if back { self.next_back_order() } else { seq };
        }
        self.change_state(step, seq, from, self.state_of(step, seq, &delivery))?;
        self.put_delivery(step, seq, &delivery);
        Ok(())
    }

    pub(crate) fn put_delivery<T: Txn>(
        &mut self,
        step: &mut Step<'_, T>,
        seq: u64,
        delivery: &DeliveryRow,
    ) {
        self.missing_deliveries.remove(seq);
        rows::put(step.txn, self.keys.delivery(seq), delivery);
    }

    fn insert_delivery<T: Txn>(
        &mut self,
        step: &mut Step<'_, T>,
        seq: u64,
        delivery: &DeliveryRow,
    ) {
        self.missing_deliveries.remove(seq);
        rows::insert(step.txn, self.keys.delivery(seq), delivery);
    }

    /// Makes an in-flight or waiting message visible again.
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
        assert!(delivery.deadline_ms > 0, "the message must be in flight");
        let group_id = delivery.group_id.clone();
        self.put_visible(step, seq, self.state_of(step, seq, &delivery), delivery)?;
        if step.settings.fifo {
            self.on_message_visible(step, &group_id, seq, order)?;
        }
        Ok(())
    }

    /// Undoes a delivery. The in-flight message becomes visible again, and its previous receive
    /// count is restored. If its visibility timeout has been changed, only the count is restored,
    /// and the message need not be in flight.
    pub(crate) fn undo_delivery<T: Txn>(
        &mut self,
        step: &mut Step<'_, T>,
        seq: u64,
        mut delivery: DeliveryRow,
    ) -> Result<(), StoreError> {
        assert!(
            delivery.receive_count > 0,
            "a delivered message must have a nonzero receive count"
        );
        delivery.receive_count -= 1;
        let number = delivery.delivery_number;
        close_delivery(&mut delivery, number);
        // Invalidate the receipt handle by resetting the delivery number to 0, which no handle
        // uses.
        delivery.delivery_number = 0;
        delivery.is_visibility_changed |= std::mem::take(&mut delivery.is_hidden_by_older_handle);
        if delivery.is_visibility_changed {
            self.put_delivery(step, seq, &delivery);
            return Ok(());
        }
        if delivery.receive_count > 0 {
            return self.end_flight(step, seq, delivery, GroupOrder::OfHead);
        }
        assert!(delivery.deadline_ms > 0, "the message must be in flight");
        let from = self.state_of(step, seq, &delivery);
        self.change_state(step, seq, from, State::Visible)?;
        step.txn.delete(self.keys.delivery(seq));
        if step.settings.fifo {
            return self.on_message_visible(step, &delivery.group_id, seq, GroupOrder::OfHead);
        }
        // The cursor has already moved past this message, so add the message to an index where
        // receives can find it.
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

/// Sets the deadline of a delivery and returns the corresponding in-flight state.
fn in_flight(delivery: &mut DeliveryRow, deadline_ms: u64) -> State {
    assert!(deadline_ms > 0, "a visibility deadline must be nonzero");
    (delivery.deadline_ms, delivery.ready_order) = (deadline_ms, 0);
    State::InFlight {
        tenant: delivery.tenant,
        deadline_ms,
    }
}
