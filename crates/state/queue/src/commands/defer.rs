use squorum_proto::queue::{Defer, Outcome, RejectionReason};
use squorum_store::{StoreError, Txn};
use squorum_types::limits::RECEIVE_MESSAGES;

use super::{done, rejected};
use crate::partition::Partition;
use crate::step::Step;

/// Takes back messages that were received but never reached a consumer, and hides them for the
/// requested delay.
pub(super) fn run<T: Txn>(
    partition: &mut Partition,
    step: &mut Step<'_, T>,
    defer: &Defer,
) -> Result<Outcome, StoreError> {
    let count = i64::try_from(defer.deliveries.len()).unwrap_or(i64::MAX);
    if !RECEIVE_MESSAGES.contains(&count) || defer.delay_ms == 0 {
        return Ok(rejected(RejectionReason::Malformed));
    }
    partition.advance(step)?;
    let until = step.now.plus_ms(defer.delay_ms);
    for delivery in &defer.deliveries {
        partition.defer(step, delivery, until)?;
    }
    if let Some(attempt) = defer.attempt_hash.first_chunk::<16>() {
        partition.remove_from_attempt(step, *attempt, &defer.deliveries)?;
    }
    Ok(done())
}
