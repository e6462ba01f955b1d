//! Ends the deliveries that consumers did not finish: records their cause, and applies the retry delay.
//!
//! A message in its retry delay is *waiting*. It stays in the deadline index, so its FIFO group stays
//! locked, but it counts as delayed and leaves its place under `max-in-flight` to another message.

use prost::Message;
use squorum_proto::queue::{Cause, CauseKind, DeliveryRow};
use squorum_store::{StoreError, Txn};
use squorum_types::Feature;

use super::Partition;
use crate::step::Step;

/// Jitter adds at most the retry delay divided by this.
const JITTER_DIVISOR: u64 = 5;

/// Returns `true` if a consumer holds the message.
pub(crate) fn is_in_flight(delivery: &DeliveryRow) -> bool {
    delivery.deadline_ms > 0 && !delivery.is_waiting
}

impl Partition {
    /// Ends the delivery of an in-flight message that timed out or was returned at `at_ms`.
    pub(crate) fn fail_delivery<T: Txn>(
        &mut self,
        step: &mut Step<'_, T>,
        seq: u64,
        mut delivery: DeliveryRow,
        (kind, at_ms): (CauseKind, u64),
    ) -> Result<(), StoreError> {
        step.record_end(&mut delivery, kind, at_ms);
        delivery.retry_at_ms = at_ms + step.retry_delay_ms(seq, &delivery);
        self.wait_until(step, seq, delivery, 0)
    }

    /// Lets a message wait until `until_ms`, or until the end of its retry delay if that is later. If
    /// both have passed, the message must be hidden, and it becomes visible.
    pub(crate) fn wait_until<T: Txn>(
        &mut self,
        step: &mut Step<'_, T>,
        seq: u64,
        mut delivery: DeliveryRow,
        until_ms: u64,
    ) -> Result<(), StoreError> {
        let until_ms = until_ms.max(delivery.retry_at_ms);
        if until_ms <= step.now.0 {
            return self.return_from_flight(step, seq, delivery);
        }
        let from = self.state_of(step, seq, &delivery);
        (delivery.deadline_ms, delivery.ready_order) = (until_ms, 0);
        delivery.is_waiting = true;
        self.change_state(step, seq, from, self.state_of(step, seq, &delivery))?;
        self.put_delivery(step, seq, &delivery);
        Ok(())
    }
}

impl<T> Step<'_, T> {
    pub(crate) fn records_causes(&self) -> bool {
        self.dead_letters.is_some() && Feature::Causes.is_enabled_at(self.feature_level)
    }

    /// Records how a delivery ended, unless its consumer has reported an error or never got it.
    pub(super) fn record_end(&self, delivery: &mut DeliveryRow, kind: CauseKind, at_ms: u64) {
        if self.records_causes() && delivery.cause.is_empty() && delivery.delivery_number > 0 {
            let cause = Cause {
                kind: kind.into(),
                at_ms: self.to_wall_ms(at_ms),
                ..Cause::default()
            };
            delivery.cause = cause.encode_to_vec().into();
        }
    }

    fn retry_delay_ms(&self, seq: u64, delivery: &DeliveryRow) -> u64 {
        let count = delivery.receive_count;
        let is_last = self.dead_letters.is_some_and(|it| count >= it.receives_max);
        let is_retried = delivery.delivery_number > 0 && !is_last;
        let Some(retry_delay) = self.controls().retry_delay.filter(|_| is_retried) else {
            return 0;
        };
        let delay_ms = retry_delay.after_ms(count);
        // This hash affects the replicated state, so it must never change.
        let hash = (seq ^ count.rotate_left(32)).wrapping_mul(0x9E37_79B9_7F4A_7C15) >> 32;
        let jitter_ms = hash % (delay_ms / JITTER_DIVISOR + 1);
        (delay_ms + jitter_ms).min(retry_delay.max_ms())
    }
}
