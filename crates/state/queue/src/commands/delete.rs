use squorum_proto::queue::{Delete, EntryResult, Outcome};
use squorum_store::{StoreError, Txn};

use super::entry_results;
use crate::partition::Partition;
use crate::step::Step;

/// Deletes messages by receipt handle. Deleting a message that no longer exists succeeds.
pub(super) fn run<T: Txn>(
    partition: &mut Partition,
    step: &mut Step<'_, T>,
    delete: &Delete,
) -> Result<Outcome, StoreError> {
    partition.advance(step)?;
    let mut results = Vec::with_capacity(delete.deliveries.len());
    for reference in &delete.deliveries {
        let Some(delivery) = partition.referenced_delivery(step, reference)? else {
            // The message has no delivery row. Either it has already been removed, or it was
            // received only once and that receive was undone.
            let held = step.settings.fifo && partition.exists(step.txn, reference.seq)?;
            results.push(if held {
                EntryResult::Expired
            } else {
                EntryResult::Ok
            });
            continue;
        };
        // A standard queue accepts any receipt handle that was ever issued for the message. A FIFO
        // queue only accepts the current handle, because another consumer may have received the
        // message after an older handle was issued.
        let current = delivery.delivery_number == reference.delivery_number
            && delivery.deadline_ms > step.now.0
            && !delivery.is_waiting;
        if step.settings.fifo && !current {
            results.push(EntryResult::Expired);
            continue;
        }
        partition.remove_received(step, reference.seq, delivery)?;
        results.push(EntryResult::Ok);
    }
    partition.advance_head(step)?;
    Ok(entry_results(results))
}
