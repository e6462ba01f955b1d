//! Removal of deleted and expired messages.

use squorum_proto::queue::DeliveryRow;
use squorum_store::{StoreError, Txn, View};
use squorum_types::Timestamp;

use super::{Partition, State};
use crate::keys::ORDINARY_LANE;
use crate::step::Step;
use crate::stored_message::MessageHead;

impl Partition {
    /// Removes a message that has been received at least once. The message may be either in flight
    /// or visible.
    pub(crate) fn remove_received<T: Txn>(
        &mut self,
        step: &mut Step<'_, T>,
        seq: u64,
        delivery: DeliveryRow,
    ) -> Result<(), StoreError> {
        let from = self.state_of(step, seq, &delivery);
        self.change_state(step, seq, from, State::Absent)?;
        self.remove_delivery(step, seq, &delivery);
        self.remove_rows(step, delivery.lane, seq, &delivery.group_id)
    }

    /// Removes a message that the current command has selected from a standard queue. The message
    /// was already taken out of its index when it was selected.
    pub(super) fn remove_chosen<T: Txn>(
        &mut self,
        step: &mut Step<'_, T>,
        lane: u32,
        seq: u64,
        delivery: &DeliveryRow,
    ) -> Result<(), StoreError> {
        self.change_state(step, seq, State::Visible, State::Absent)?;
        self.remove_delivery(step, seq, delivery);
        self.remove_rows(step, lane, seq, "")
    }

    fn remove_delivery<T: Txn>(
        &mut self,
        step: &mut Step<'_, T>,
        seq: u64,
        delivery: &DeliveryRow,
    ) {
        if delivery.sent_at_ms > 0 {
            let expiry = (delivery.sent_at_ms, seq);
            self.expiries.remove(step.txn, self.keys, expiry);
        }
        step.txn.delete(self.keys.delivery(seq));
    }

    /// Removes a message that has no delivery row. Either the message has never been received, or
    /// its only receive was undone.
    pub(super) fn remove_unreceived<T: Txn>(
        &mut self,
        step: &mut Step<'_, T>,
        lane: u32,
        seq: u64,
        head: &MessageHead,
    ) -> Result<(), StoreError> {
        let (tenant, due_ms) = (head.tenant, head.due.0);
        let from = if step.settings.fifo {
            self.state_in_group(seq)
        } else if lane == ORDINARY_LANE && seq >= self.row.cursor_seq {
            State::Visible
        } else if self.is_visible(step, seq, head)? {
            State::ready(tenant, seq, lane)
        } else {
            State::Delayed { tenant, due_ms }
        };
        self.change_state(step, seq, from, State::Absent)?;
        self.remove_rows(step, lane, seq, &head.group_id)
    }

    /// Returns `true` if a message in a standard queue is visible, or `false` if it is delayed.
    ///
    /// The message must never have been received, and it must be tracked by an index. This method
    /// does not work for messages that receives find through the cursor.
    fn is_visible<T: Txn>(
        &self,
        step: &Step<'_, T>,
        seq: u64,
        head: &MessageHead,
    ) -> Result<bool, StoreError> {
        if head.tenant == 0 {
            return self.ready.contains(step.txn, self.keys, (seq, seq));
        }
        let delay = (head.due.0, seq);
        Ok(!self.delays.contains(step.txn, self.keys, delay)?)
    }

    fn remove_rows<T: Txn>(
        &mut self,
        step: &mut Step<'_, T>,
        lane: u32,
        seq: u64,
        group_id: &str,
    ) -> Result<(), StoreError> {
        step.txn.delete(self.keys.message(lane, seq));
        self.missing_messages.insert(seq);
        self.missing_deliveries.remove(seq);
        if seq == self.row.head_seq {
            self.head_sent_at_ms = None;
        }
        if step.settings.fifo {
            self.group_remove(step, group_id, seq)?;
        }
        Ok(())
    }

    /// Moves the head of the partition forward to the first message that still exists, removing
    /// expired messages along the way.
    ///
    /// Returns `true` if the step budget ran out and expired messages may remain. Note that running
    /// out of budget does not always leave expired messages behind. Messages are stored in order of
    /// send time, so if the last message we examined has not expired, then no later message has
    /// expired either.
    pub(crate) fn advance_head<T: Txn>(
        &mut self,
        step: &mut Step<'_, T>,
    ) -> Result<bool, StoreError> {
        let mut misses = 0;
        for _ in 0..step.limits.step_budget {
            if self.row.head_seq >= self.row.next_seq {
                return Ok(false);
            }
            if let Some(sent_at) = self.head_sent_at_ms
                && !step.is_expired(Timestamp(sent_at))
            {
                self.row.sent_floor_ms = sent_at;
                return Ok(false);
            }
            let seq = self.row.head_seq;
            if let Some((lane, row)) = self.find_message(step.txn, seq)? {
                let (head, _) = MessageHead::decode(&row)?;
                self.row.sent_floor_ms = head.sent_at.0;
                if !step.is_expired(head.sent_at) {
                    self.head_sent_at_ms = Some(head.sent_at.0);
                    return Ok(false);
                }
                match self.delivery_row(step.txn, seq)? {
                    Some(delivery) => self.remove_received(step, seq, delivery)?,
                    None => self.remove_unreceived(step, lane, seq, &head)?,
                }
                step.discards.retention += 1;
                misses = 0;
            } else {
                misses += 1;
            }
            self.missing_messages.remove(seq);
            self.row.head_seq = self.after_missing(step, seq, misses)?;
            self.row.cursor_seq = self.row.cursor_seq.max(self.row.head_seq);
            self.head_sent_at_ms = None;
        }
        Ok(step.is_expired(Timestamp(self.row.sent_floor_ms)))
    }

    /// Returns the time at which the first message in the partition expires, or `None` if the
    /// partition is empty. If the head still points to a message that has been removed, this
    /// returns a time in the past.
    pub(super) fn head_expires_at<V: View>(
        &mut self,
        view: &V,
        retention_ms: u64,
    ) -> Result<Option<Timestamp>, StoreError> {
        if self.row.head_seq >= self.row.next_seq {
            return Ok(None);
        }
        if self.head_sent_at_ms.is_none()
            && let Some((_, row)) = self.find_message(view, self.row.head_seq)?
        {
            self.head_sent_at_ms = Some(MessageHead::decode(&row)?.0.sent_at.0);
        }
        let expires_at = |sent_at| Timestamp(sent_at).plus_ms(retention_ms);
        Ok(Some(self.head_sent_at_ms.map_or(Timestamp(0), expires_at)))
    }

    /// Returns the send time of the head message, as cached by
    /// [`head_expires_at`](Self::head_expires_at).
    pub(super) fn head_sent_at(&self) -> Option<Timestamp> {
        self.head_sent_at_ms.map(Timestamp)
    }
}
