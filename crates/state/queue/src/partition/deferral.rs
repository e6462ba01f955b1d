//! Defers messages that the gateway received but could not decrypt, or that are stubs.
//!
//! A deferred message is in flight, but no consumer holds it. In a FIFO queue, it blocks only its
//! own message group. In a standard queue, it goes to the back of the queue when it becomes visible
//! again. This means that even a large number of deferred messages cannot prevent other messages
//! from being delivered.

use squorum_proto::queue::{AttemptRow, DeliveryReference};
use squorum_store::{StoreError, Txn};
use squorum_types::Timestamp;

use super::confirmation::{close_delivery, may_lower_count};
use super::{AttemptHash, Partition};
use crate::keys::Table;
use crate::rows;
use crate::step::Step;

impl Partition {
    /// Hides a message until the given time, and decrements its receive count so that the failed
    /// delivery does not count.
    pub(crate) fn defer<T: Txn>(
        &mut self,
        step: &mut Step<'_, T>,
        delivery: &DeliveryReference,
        until: Timestamp,
    ) -> Result<(), StoreError> {
        let Some(mut row) = self.delivery_row(step.txn, delivery.seq)? else {
            return Ok(());
        };
        // Check whether this is still the current delivery. Its visibility timeout may have
        // expired, allowing another consumer to receive the message.
        let is_current = row.delivery_number == delivery.delivery_number;
        let has_other_delivery = !is_current && row.delivery_number != 0;
        if may_lower_count(&row, has_other_delivery) {
            row.receive_count -= 1;
        }
        close_delivery(&mut row, delivery.delivery_number);
        if is_current {
            // Reset the delivery number to 0, which no receipt handle uses. If a `Release` command
            // later undoes the receive, the number will no longer match, so the command will leave
            // this message alone.
            row.delivery_number = 0;
            row.is_deferred = true;
        }
        // Hiding the message lets other messages be delivered first. That is unnecessary for a FIFO
        // message that has already become visible again, because its group was moved to the back of
        // the queue at that point.
        if is_current && (row.deadline_ms > 0 || !step.settings.fifo) {
            return self.hide_until(step, delivery.seq, row, until.0);
        }
        self.put_delivery(step, delivery.seq, &row);
        Ok(())
    }

    /// Removes deferred or undone deliveries from the record of a receive attempt, so that retrying
    /// the receive does not return them.
    pub(crate) fn remove_from_attempt<T: Txn>(
        &mut self,
        step: &mut Step<'_, T>,
        hash: AttemptHash,
        removed: &[DeliveryReference],
    ) -> Result<(), StoreError> {
        let key = self.keys.hashed(Table::Attempt, hash);
        let Some(mut attempt) = rows::get::<AttemptRow, _>(step.txn, &key)? else {
            return Ok(());
        };
        attempt.deliveries.retain(|delivered| {
            let mut numbers = removed.iter().map(|delivery| delivery.delivery_number);
            !numbers.any(|number| number == delivered.delivery_number)
        });
        if attempt.deliveries.is_empty() {
            return self.remove_attempt(step, hash);
        }
        rows::put(step.txn, key, &attempt);
        Ok(())
    }
}
