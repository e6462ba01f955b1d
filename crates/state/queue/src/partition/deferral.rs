//! Deliveries that a gateway takes back because it cannot decrypt their messages.
//!
//! A deferred message is in flight without a consumer. In a FIFO queue it therefore holds up its own
//! group only. In a standard queue it returns behind the other messages, so any number of deferred
//! messages cannot starve them.

use squorum_proto::queue::{AttemptRow, DeliveryReference};
use squorum_store::{StoreError, Txn};
use squorum_types::Timestamp;

use super::{AttemptHash, Partition};
use crate::keys::Table;
use crate::rows;
use crate::step::Step;

impl Partition {
    /// Removes a delivery from its message's receive count, and hides the message until `until`.
    pub(crate) fn defer<T: Txn>(
        &mut self,
        step: &mut Step<'_, T>,
        delivery: &DeliveryReference,
        until: Timestamp,
    ) -> Result<(), StoreError> {
        let Some(mut row) = self.delivery_row(step.txn, delivery.seq)? else {
            return Ok(());
        };
        // The visibility timeout may have ended, and another receive may hold the message by now.
        let is_current = row.delivery_number == delivery.delivery_number;
        let has_other_delivery = !is_current && row.delivery_number != 0;
        // Undoing a delivery deletes a row whose count reaches 0, but a message that came from another
        // queue must keep its row.
        let has_arrived = row.sent_at_ms > 0 || row.source.is_some();
        if row.receive_count > u64::from(has_other_delivery) + u64::from(has_arrived) {
            row.receive_count -= 1;
        }
        if is_current {
            // No handle has this number, and a later release of the receive skips the message.
            row.delivery_number = 0;
            row.is_deferred = true;
        }
        // A visible FIFO message has already moved its group behind the others.
        if is_current && (row.deadline_ms > 0 || !step.settings.fifo) {
            return self.hide_until(step, delivery.seq, row, until.0);
        }
        self.put_delivery(step, delivery.seq, &row);
        Ok(())
    }

    /// Leaves deferred deliveries out of the result that a repeated receive attempt returns.
    pub(crate) fn remove_from_attempt<T: Txn>(
        &mut self,
        step: &mut Step<'_, T>,
        hash: AttemptHash,
        deferred: &[DeliveryReference],
    ) -> Result<(), StoreError> {
        let key = self.keys.hashed(Table::Attempt, hash);
        let Some(mut attempt) = rows::get::<AttemptRow, _>(step.txn, &key)? else {
            return Ok(());
        };
        attempt.deliveries.retain(|delivered| {
            let mut numbers = deferred.iter().map(|delivery| delivery.delivery_number);
            !numbers.any(|number| number == delivered.delivery_number)
        });
        if attempt.deliveries.is_empty() {
            return self.forget_attempt(step, hash);
        }
        rows::put(step.txn, key, &attempt);
        Ok(())
    }
}
