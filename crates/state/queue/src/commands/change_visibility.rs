use squorum_proto::queue::{
    CauseKind, ChangeVisibility, DeliveryRow, EntryResult, Outcome, VisibilityChange,
};
use squorum_store::{StoreError, Txn};
use squorum_types::limits::VISIBILITY_TIMEOUT_MS_MAX;
use squorum_types::{Feature, Timestamp};

use super::entry_results;
use crate::partition::{Partition, is_in_flight};
use crate::step::Step;

/// Changes the visibility timeouts of received messages. A timeout of zero makes a message visible
/// immediately, unless the queue has a retry delay.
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
    let in_flight = is_in_flight(&delivery) && delivery.deadline_ms > step.now.0;
    let current = delivery.delivery_number == reference.delivery_number;
    // In a FIFO queue, the receipt handle must belong to the current delivery. A standard queue
    // also accepts older handles, even if another consumer has received the message in the
    // meantime.
    if step.settings.fifo && !(current && in_flight) {
        return Ok(EntryResult::NotAvailable);
    }
    let has_leases = Feature::LeaseHandles.is_enabled_at(step.feature_level);
    let is_lease = has_leases && change.is_lease;
    if is_lease && !current {
        return Ok(EntryResult::NotAvailable);
    }
    let has_new_cause = current && !change.cause.is_empty() && step.records_causes();
    if has_new_cause {
        // A copy does not keep the whole log entry in memory.
        delivery.cause = change.cause.to_vec().into();
    }
    if is_lease && delivery.is_visibility_changed {
        if has_new_cause {
            partition.put_delivery(step, reference.seq, &delivery);
        }
        return Ok(EntryResult::Ok);
    }
    let deadline = step.now.plus_ms(change.visibility_timeout_ms);
    let limit = Timestamp(delivery.received_at_ms).plus_ms(VISIBILITY_TIMEOUT_MS_MAX);
    if deadline > limit {
        return Ok(EntryResult::BeyondLimit);
    }
    let is_recorded = has_leases && current && !change.is_lease;
    delivery.is_visibility_changed |= is_recorded;
    if is_lease && !change.cause.is_empty() && step.settings.controls.is_some() {
        end_failed_call(partition, step, reference.seq, delivery, deadline)?;
    } else if change.visibility_timeout_ms > 0 {
        delivery.is_hidden_by_older_handle |=
            !current && Feature::OlderHandleChanges.is_enabled_at(step.feature_level);
        // In a standard queue, the message may be visible at this point, because its old timeout
        // has expired and no consumer has received it since. If so, this call hides it again.
        partition.hide_until(step, reference.seq, delivery, deadline.0)?;
    } else if delivery.is_waiting {
        // SDKs repeat requests, and a repeated return must not end the retry delay.
        partition.wait_until(step, reference.seq, delivery, 0)?;
    } else if delivery.deadline_ms > 0 {
        let end = (CauseKind::Returned, step.now.0);
        partition.fail_delivery(step, reference.seq, delivery, end)?;
    } else if is_recorded || has_new_cause {
        partition.put_delivery(step, reference.seq, &delivery);
    }
    Ok(EntryResult::Ok)
}

/// Handles the report of a function's runner that a call has failed. The runner asks for a retry at
/// `retry_at`, but it no longer processes the message, so the queue's controls take precedence.
fn end_failed_call<T: Txn>(
    partition: &mut Partition,
    step: &mut Step<'_, T>,
    seq: u64,
    delivery: DeliveryRow,
    retry_at: Timestamp,
) -> Result<(), StoreError> {
    let controls = step.controls();
    if !is_in_flight(&delivery) {
        partition.put_delivery(step, seq, &delivery);
        Ok(())
    } else if controls.retry_delay.is_some() {
        partition.fail_delivery(step, seq, delivery, (CauseKind::Error, step.now.0))
    } else if controls.limits.in_flight_max.is_some() {
        partition.wait_until(step, seq, delivery, retry_at.0)
    } else {
        partition.hide_until(step, seq, delivery, retry_at.0)
    }
}
