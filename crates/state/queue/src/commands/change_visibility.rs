use squorum_proto::queue::{ChangeVisibility, EntryResult, Outcome, VisibilityChange};
use squorum_store::{StoreError, Txn};
use squorum_types::limits::VISIBILITY_TIMEOUT_MS_MAX;
use squorum_types::{Feature, Timestamp};

use super::entry_results;
use crate::partition::Partition;
use crate::step::Step;

/// Changes the visibility timeouts of received messages. A timeout of zero makes a message visible
/// immediately.
pub(super) fn run<T: Txn>(
    partition: &mut Partition,
    step: &mut Step<'_, T>,
    change: &ChangeVisibility,
) -> Result<Outcome, StoreError> {
    partition.advance(step)?;
    let changes = change.changes.iter();
    let results: Result<Vec<_>, _> = changes
        .map(|change| change_one(partition, step, change))
        .collect();
    Ok(entry_results(results?))
}

fn change_one<T: Txn>(
    partition: &mut Partition,
    step: &mut Step<'_, T>,
    change: &VisibilityChange,
) -> Result<EntryResult, StoreError> {
    let reference = change.delivery.unwrap_or_default();
    let Some(mut delivery) = partition.referenced_delivery(step, &reference)? else {
        return Ok(EntryResult::NotAvailable);
    };
    let in_flight = delivery.deadline_ms > step.now.0;
    let current = delivery.delivery_number == reference.delivery_number;
    // In a FIFO queue, the receipt handle must belong to the current delivery. A standard queue
    // also accepts older handles, even if another consumer has received the message in the
    // meantime.
    if step.settings.fifo && !(current && in_flight) {
        return Ok(EntryResult::NotAvailable);
    }
    let has_leases = Feature::LeaseHandles.is_enabled_at(step.feature_level);
    if has_leases && change.is_lease {
        if !current {
            return Ok(EntryResult::NotAvailable);
        }
        if delivery.is_visibility_changed {
            return Ok(EntryResult::Ok);
        }
    }
    let deadline = step.now.plus_ms(change.visibility_timeout_ms);
    let limit = Timestamp(delivery.received_at_ms).plus_ms(VISIBILITY_TIMEOUT_MS_MAX);
    if deadline > limit {
        return Ok(EntryResult::BeyondLimit);
    }
    let is_recorded = has_leases && current && !change.is_lease;
    delivery.is_visibility_changed |= is_recorded;
    if change.visibility_timeout_ms > 0 {
        delivery.is_hidden_by_older_handle |=
            !current && Feature::OlderHandleChanges.is_enabled_at(step.feature_level);
        // In a standard queue, the message may be visible at this point, because its old timeout
        // has expired and no consumer has received it since. If so, this call hides it again.
        partition.hide_until(step, reference.seq, delivery, deadline.0)?;
    } else if delivery.deadline_ms > 0 {
        partition.return_from_flight(step, reference.seq, delivery)?;
    } else if is_recorded {
        partition.put_delivery(step, reference.seq, &delivery);
    }
    Ok(EntryResult::Ok)
}
