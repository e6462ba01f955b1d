//! The observed history of a single message.

use std::collections::BTreeSet;

use bytes::Bytes;
use squorum_proto::queue as proto;

#[derive(Clone, Debug)]
struct Delivery {
    number: u64,
    /// The receives that returned this delivery, excluding any that were undone later. There can be
    /// several if the client retried with the same attempt ID.
    holders: BTreeSet<ReceiveId>,
    /// The earliest time at which the message may be delivered again, or 0 if the delivery ended
    /// early.
    deadline_ms: u64,
}

/// Identifies a receive by session ID and command number.
pub(super) type ReceiveId = (u64, u64);

#[derive(Debug)]
pub(super) struct MessageHistory {
    pub(super) id: Bytes,
    pub(super) group_id: String,
    pub(super) sent_at_ms: u64,
    visible_at_ms: u64,
    delivery: Option<Delivery>,
    receive_count: u64,
    /// Whether the checker is unable to tell if the delivery was undone. Even if it was not undone,
    /// no client holds the message.
    is_in_doubt: bool,
    /// Whether the last delivery's receipt handle has changed the visibility timeout.
    is_visibility_changed: bool,
    /// Whether an earlier delivery's receipt handle has hidden the message since the last delivery.
    is_hidden_by_older_handle: bool,
    pub(super) removed: bool,
    pub(super) may_have_expired: bool,
}

impl MessageHistory {
    pub(super) fn new(new: &proto::NewMessage, clock_ms: u64, fifo: bool) -> Self {
        MessageHistory {
            id: new.id.clone(),
            group_id: new.group_id.clone(),
            sent_at_ms: clock_ms,
            visible_at_ms: match new.deliver_at_ms {
                _ if fifo => clock_ms,
                0 => clock_ms + new.delay_ms,
                deliver_at_ms => deliver_at_ms,
            },
            delivery: None,
            receive_count: 0,
            is_in_doubt: false,
            is_visibility_changed: false,
            is_hidden_by_older_handle: false,
            removed: false,
            may_have_expired: false,
        }
    }

    pub(super) fn must_exist(&self) -> bool {
        !self.removed && !self.may_have_expired
    }

    /// Returns `true` if the message has at least one receive that was not undone completely.
    pub(super) fn was_received(&self) -> bool {
        self.receive_count > 0 || self.is_visibility_changed
    }

    pub(super) fn is_in_doubt(&self) -> bool {
        self.is_in_doubt
    }

    pub(super) fn is_current(&self, delivery_number: u64, clock_ms: u64) -> bool {
        self.delivery.as_ref().is_some_and(|delivery| {
            delivery.number == delivery_number && delivery.deadline_ms > clock_ms
        })
    }

    pub(super) fn delivered(
        &mut self,
        delivered: &proto::DeliveredMessage,
        receive: ReceiveId,
        clock_ms: u64,
        deadline_ms: u64,
    ) -> Result<(), String> {
        if self.removed {
            return Err(format!("P6: delivered after being removed: {self:?}"));
        }
        if self.visible_at_ms > clock_ms {
            return Err(format!("P2: delivered before its delay elapsed: {self:?}"));
        }
        let was_in_doubt = std::mem::take(&mut self.is_in_doubt);
        let in_flight = self.delivery.as_ref();
        let in_flight = in_flight.is_some_and(|delivery| delivery.deadline_ms > clock_ms);
        if in_flight && !was_in_doubt {
            return Err(format!("P2: delivered while in flight: {self:?}"));
        }
        let count = delivered.receive_count;
        let was_undone = was_in_doubt && count == self.receive_count;
        if count != self.receive_count + 1 && !was_undone {
            return Err(format!("unexpected receive count {count}: {self:?}"));
        }
        (self.receive_count, self.is_visibility_changed) = (count, false);
        self.is_hidden_by_older_handle = false;
        self.delivery = Some(Delivery {
            number: delivered.delivery_number,
            holders: BTreeSet::from([receive]),
            deadline_ms,
        });
        Ok(())
    }

    /// Records that the message was returned again by a retry with the same attempt ID.
    pub(super) fn replayed(
        &mut self,
        delivered: &proto::DeliveredMessage,
        receive: ReceiveId,
        deadline_ms: u64,
    ) -> Result<(), String> {
        match &mut self.delivery {
            Some(delivery) if delivery.number == delivered.delivery_number => {
                delivery.deadline_ms = deadline_ms;
                delivery.holders.insert(receive);
                self.is_in_doubt = false;
            }
            _ => return Err(format!("a delivery number was reused: {self:?}")),
        }
        if self.removed {
            return Err(format!("P6: replayed after being removed: {self:?}"));
        }
        if delivered.receive_count != self.receive_count {
            return Err(format!(
                "a retried attempt changed the receive count: {self:?}"
            ));
        }
        Ok(())
    }

    /// Records a successful `ChangeVisibility` on a shard that supports lease handles.
    pub(super) fn changed_with_leases(
        &mut self,
        delivery_number: u64,
        is_lease: bool,
        deadline_ms: u64,
    ) -> Result<(), String> {
        let is_latest = self.delivery.as_ref().map(|it| it.number) == Some(delivery_number);
        match (is_lease, is_latest) {
            (true, false) => return Err(format!("a stale lease was changed: {self:?}")),
            (true, true) if self.is_visibility_changed => return Ok(()),
            _ => self.changed(deadline_ms)?,
        }
        // The handle was valid, so its delivery has not been undone.
        self.is_in_doubt &= !is_latest;
        self.is_visibility_changed |= is_latest && !is_lease;
        Ok(())
    }

    /// Records a nonzero timeout on a shard that keeps the changes of older handles.
    pub(super) fn hidden_with(&mut self, delivery_number: u64) {
        let latest = self.delivery.as_ref().map(|it| it.number);
        self.is_hidden_by_older_handle |= latest != Some(delivery_number);
    }

    /// Records a visibility change. The message is now hidden until `deadline_ms`, no matter which
    /// consumer holds it.
    pub(super) fn changed(&mut self, deadline_ms: u64) -> Result<(), String> {
        if self.removed || !self.was_received() {
            return Err(format!(
                "visibility changed without a valid handle: {self:?}"
            ));
        }
        // A message with a changed timeout stays in flight even if its delivery is undone.
        self.is_in_doubt &= self.is_visibility_changed;
        match &mut self.delivery {
            Some(delivery) => delivery.deadline_ms = deadline_ms,
            // The most recent receive was undone, so the message has no current delivery whose
            // deadline we could change. Treat the message as delayed instead.
            None => self.visible_at_ms = deadline_ms,
        }
        Ok(())
    }

    /// Records that a receive was released. This undoes the delivery, unless another receive
    /// returned the same delivery.
    ///
    /// If the receive had an attempt ID, the shard undoes the delivery only if it still has the
    /// attempt's record. The checker cannot see that record, so it cannot tell whether the delivery
    /// was undone.
    pub(super) fn released(
        &mut self,
        delivery_number: u64,
        receive: ReceiveId,
        clock_ms: u64,
        is_attempt: bool,
    ) {
        let Some(delivery) = &mut self.delivery else {
            return;
        };
        let was_last_holder = delivery.holders.remove(&receive) && delivery.holders.is_empty();
        let deadline_ms = delivery.deadline_ms;
        let keeps_timeout = self.is_visibility_changed && delivery.number == delivery_number;
        // A delivery whose visibility timeout has expired is not undone, unless it was changed.
        if !was_last_holder || !(keeps_timeout || self.is_current(delivery_number, clock_ms)) {
            return;
        }
        if is_attempt {
            self.is_in_doubt = true;
        } else {
            self.receive_count -= 1;
            self.delivery = None;
            self.is_visibility_changed |= self.is_hidden_by_older_handle;
            if keeps_timeout || self.is_hidden_by_older_handle {
                self.visible_at_ms = deadline_ms;
            }
        }
    }
}
