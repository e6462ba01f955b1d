//! Deferral of deliveries whose messages the gateway cannot decrypt.
//!
//! A deferred message is in flight, but no consumer holds it. In a FIFO queue, it blocks only its
//! own message group. In a standard queue, it returns at the back of the queue, so deferred
//! messages cannot starve the others no matter how many there are.

use squorum_proto::queue::{AttemptRow, DeliveryReference};
use squorum_store::{StoreError, Txn};
use squorum_types::Timestamp;

use super::{AttemptHash, Partition};
use crate::keys::Table;
use crate::rows;
use crate::step::Step;

impl Partition {
    /// Subtracts a delivery from the message's receive count and hides the message until `until`.
    pub(crate) fn defer<T: Txn>(
        &mut self,
        step: &mut Step<'_, T>,
        delivery: &DeliveryReference,
        until: Timestamp,
    ) -> Result<(), StoreError> {
        let Some(mut row) = self.delivery_row(step.txn, delivery.seq)? else {
            return Ok(());
        };
        // The visibility timeout may have expired, and another consumer may have received the
        // message since.
        let is_current = row.delivery_number == delivery.delivery_number;
        let has_other_delivery = !is_current && row.delivery_number != 0;
        // Undoing a delivery deletes the row when its receive count drops to 0. A transferred
        // message must keep its row, so its count is kept above 0.
        let was_transferred = row.sent_at_ms > 0 || row.source.is_some();
        if row.receive_count > u64::from(has_other_delivery) + u64::from(was_transferred) {
            row.receive_count -= 1;
        }
        if is_current {
            // No receipt handle has delivery number 0, so a later release of the receive skips this
            // message.
            row.delivery_number = 0;
            row.is_deferred = true;
        }
        // If a FIFO message is already visible again, its group has already moved to the back of
        // the queue, so the message does not need to be hidden.
        if is_current && (row.deadline_ms > 0 || !step.settings.fifo) {
            return self.hide_until(step, delivery.seq, row, until.0);
        }
        self.put_delivery(step, delivery.seq, &row);
        Ok(())
    }

    /// Removes deferred deliveries from an attempt's record, so that a retry of the attempt does
    /// not return them.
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
            return self.remove_attempt(step, hash);
        }
        rows::put(step.txn, key, &attempt);
        Ok(())
    }
}
