//! Keeps a delivery that no client got from counting as a receive.
//!
//! Only the gateway knows whether a response was sent. It confirms a receive by acknowledging the
//! command, or undoes it with a `Release`, and an outage can delay either for any length of time. A
//! delivery row therefore lists the receives that are still open.
//!
//! A message is dead-lettered only if its confirmed deliveries have reached the maximum receive
//! count. If that depends on an open receive, the message waits for the gateway. A gateway that has
//! restarted no longer knows the answer, so its receives count. If the gateway stays silent, the
//! message is delivered again.

use squorum_proto::queue::{DeliveryRow, OpenReceive};
use squorum_store::{StoreError, Txn};
use squorum_types::Feature;

use super::dead_letters::Disposition;
use super::{Partition, State};
use crate::step::Step;

/// Maximum length of the list in a delivery row. Beyond it, the oldest delivery counts as confirmed.
const OPEN_RECEIVES_MAX: usize = 64;
/// Maximum time that a gateway waits for another command that could carry a confirmation.
const CONFIRM_WITHIN_MS_MAX: u64 = 100;
/// The shortest and the longest interval at which a message checks for its confirmation.
const RECHECK_MS_MIN: u64 = 20;
const RECHECK_MS_MAX: u64 = 1_000;

/// Identifies a command by its session and its number.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct CommandId {
    pub(crate) session: u64,
    pub(crate) number: u64,
}

impl CommandId {
    fn of(receive: &OpenReceive) -> CommandId {
        CommandId {
            session: receive.session,
            number: receive.number,
        }
    }
}

impl<T> Step<'_, T> {
    /// Returns the time within which the gateway must confirm a delivery, if the queue depends on it.
    pub(crate) fn confirm_within_ms(&self, visibility_timeout_ms: u64) -> Option<u64> {
        let within_ms = CONFIRM_WITHIN_MS_MAX.min(visibility_timeout_ms / 2);
        self.awaits_confirmations().then_some(within_ms)
    }

    fn awaits_confirmations(&self) -> bool {
        self.dead_letters.is_some() && Feature::ConfirmedReceives.is_enabled_at(self.feature_level)
    }

    /// Records that `receive` has made the current delivery.
    pub(super) fn open_receive(&self, delivery: &mut DeliveryRow, receive: CommandId) {
        if Feature::ConfirmedReceives.is_enabled_at(self.feature_level) {
            delivery.postponed_since_ms = 0;
            delivery.open_receives.push(OpenReceive {
                session: receive.session,
                number: receive.number,
                delivery_number: delivery.delivery_number,
                is_awaited: self.awaits_confirmations(),
            });
            if delivery.open_receives.len() > OPEN_RECEIVES_MAX {
                close_delivery(delivery, delivery.open_receives[0].delivery_number);
            }
        }
    }

    /// Records that `receive` has returned the current delivery again.
    pub(super) fn repeat_receive(&self, delivery: &mut DeliveryRow, receive: CommandId) {
        if is_open(delivery, delivery.delivery_number) {
            self.open_receive(delivery, receive);
        }
    }

    /// Removes the deliveries that have reached a client from the list of open receives.
    pub(super) fn close_confirmed(&self, delivery: &mut DeliveryRow) {
        // Only a client that has the receipt handle can have changed the timeout.
        if delivery.is_visibility_changed {
            close_delivery(delivery, delivery.delivery_number);
        }
        let is_confirmed = |it: &&OpenReceive| !self.sessions.is_open(it.session, it.number);
        while let Some(confirmed) = delivery.open_receives.iter().find(is_confirmed).copied() {
            close_delivery(delivery, confirmed.delivery_number);
        }
    }

    /// Returns the receive count without the deliveries whose confirmation is awaited.
    pub(super) fn confirmed_count(&self, delivery: &DeliveryRow) -> u64 {
        let mut delivery = delivery.clone();
        self.close_confirmed(&mut delivery);
        let mut awaited = delivery.open_receives;
        awaited.retain(|it| it.is_awaited);
        awaited.dedup_by_key(|it| it.delivery_number);
        delivery.receive_count.saturating_sub(awaited.len() as u64)
    }
}

impl Partition {
    /// Handles a visible message that must be dead-lettered if its open receives are confirmed.
    pub(super) fn postpone<T: Txn>(
        &mut self,
        step: &mut Step<'_, T>,
        seq: u64,
        mut delivery: DeliveryRow,
    ) -> Result<Disposition, StoreError> {
        let now = step.now.0;
        if delivery.postponed_since_ms == 0 {
            delivery.postponed_since_ms = now;
        }
        let waited_ms = now.saturating_sub(delivery.postponed_since_ms);
        let left_ms = step.limits.confirmation_wait_ms.saturating_sub(waited_ms);
        if left_ms == 0 {
            return Ok(Disposition::Deliver);
        }
        let wait_ms = waited_ms.clamp(RECHECK_MS_MIN, RECHECK_MS_MAX).min(left_ms);
        self.hide_dead_letter(step, seq, delivery, now + wait_ms)
    }

    /// Hides a dead letter that cannot be moved yet.
    pub(super) fn hide_dead_letter<T: Txn>(
        &mut self,
        step: &mut Step<'_, T>,
        seq: u64,
        mut delivery: DeliveryRow,
        until_ms: u64,
    ) -> Result<Disposition, StoreError> {
        self.hide_visible(step, seq, &mut delivery, until_ms)?;
        self.put_delivery(step, seq, &delivery);
        Ok(Disposition::Postponed)
    }

    /// Records that `receive` did not reach its client, and undoes its delivery of a message unless
    /// another receive has returned the same one. Returns `true` if the delivery was undone.
    pub(crate) fn undo_receive<T: Txn>(
        &mut self,
        step: &mut Step<'_, T>,
        seq: u64,
        mut delivery: DeliveryRow,
        receive: CommandId,
    ) -> Result<bool, StoreError> {
        let mut open = delivery.open_receives.iter();
        let Some(position) = open.position(|it| CommandId::of(it) == receive) else {
            return Ok(false);
        };
        let number = delivery.open_receives.remove(position).delivery_number;
        if is_open(&delivery, number) {
            self.put_delivery(step, seq, &delivery);
            return Ok(false);
        }
        let is_current = number == delivery.delivery_number;
        let has_later_delivery = !is_current && delivery.delivery_number != 0;
        if !is_current && !may_lower_count(&delivery, has_later_delivery) {
            self.put_delivery(step, seq, &delivery);
        } else if has_later_delivery || delivery.is_deferred {
            delivery.receive_count -= 1;
            self.put_delivery(step, seq, &delivery);
        } else {
            if !delivery.is_visibility_changed && !delivery.is_hidden_by_older_handle {
                delivery.cause.clear();
                // The message may have lost its place when it became visible, so it enters again.
                if delivery.deadline_ms == 0 {
                    self.hide_visible(step, seq, &mut delivery, step.now.0 + 1)?;
                }
            }
            delivery.postponed_since_ms = 0;
            self.undo_delivery(step, seq, delivery)?;
        }
        Ok(true)
    }

    /// Lets a visible message wait until `until_ms`. The caller must store the row.
    fn hide_visible<T: Txn>(
        &mut self,
        step: &mut Step<'_, T>,
        seq: u64,
        delivery: &mut DeliveryRow,
        until_ms: u64,
    ) -> Result<(), StoreError> {
        let from = self.state_of(step, seq, delivery);
        (delivery.deadline_ms, delivery.ready_order) = (until_ms, 0);
        delivery.is_waiting = true;
        let to = State::Waiting {
            deadline_ms: until_ms,
        };
        self.change_state(step, seq, from, to)?;
        if step.settings.fifo {
            self.on_message_hidden(step, &delivery.group_id, seq)?;
        }
        Ok(())
    }
}

/// Returns `true` if the receive count includes a delivery that may be taken back.
///
/// A later delivery must keep its own count. So must a transferred message, because it needs its
/// delivery row, which is deleted if undoing a delivery brings the count down to 0.
pub(super) fn may_lower_count(delivery: &DeliveryRow, has_later_delivery: bool) -> bool {
    let was_transferred = delivery.sent_at_ms > 0 || delivery.source.is_some();
    delivery.receive_count > u64::from(has_later_delivery) + u64::from(was_transferred)
}

/// Removes the receives of a delivery from the list, so that no `Release` finds them there.
pub(super) fn close_delivery(delivery: &mut DeliveryRow, delivery_number: u64) {
    let open = &mut delivery.open_receives;
    open.retain(|it| it.delivery_number != delivery_number);
}

fn is_open(delivery: &DeliveryRow, delivery_number: u64) -> bool {
    let mut open = delivery.open_receives.iter();
    open.any(|it| it.delivery_number == delivery_number)
}
