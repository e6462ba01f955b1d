//! Detects when a client retries a call, so that the call takes effect only once. This requires
//! feature level 2.
//!
//! A client that receives no response retries its call, possibly through a different node. Every
//! attempt carries the same call ID and an increasing attempt number. Three rules apply:
//!
//! 1. If an earlier attempt took effect, a retry returns the same outcome and changes nothing.
//! 2. An attempt that arrives after a higher-numbered attempt changes nothing. Such an attempt was
//!    delayed in transit, and the client is no longer waiting for it.
//! 3. If two attempts in a row both have number 1, the second starts a new call, because some
//!    clients reuse call IDs.
//!
//! Each stored attempt also gets a sequence number that is unique across all calls, and attempts
//! expire in that order. A call's row describes only its latest attempt, so the sequence numbers of
//! its earlier attempts become stale.
//!
//! Invariant: there is a row for every sequence number in
//! `State::first_attempt..State::next_attempt`.

use bytes::Bytes;
use squorum_proto::meta as proto;
use squorum_proto::meta::call_row::Outcome as StoredOutcome;
use squorum_store::{StoreError, Txn, View};
use squorum_types::{Attempt, Timestamp};

use super::{replay_outcome, stored};
use crate::command::context::Context;
use crate::command::{Command, CreateQueueOutcome, DeleteQueueOutcome, RequestId};
use crate::{MetaRejection, Outcome, keys, rows};

/// How long we remember a client's call after its latest attempt, as measured by the log clock.
/// This only needs to outlast an SDK's retries, which stop within a minute or two.
///
/// A call may be evicted sooner if the number of stored attempts reaches [`ATTEMPTS_MAX`].
pub const ATTEMPT_RETENTION_MS: u64 = 5 * 60 * 1000;

/// Maximum number of attempts that we retain. This is enough for over 200 attempts per second
/// throughout the retention period.
///
/// Each row is small, because it stores the call ID as a hash and contains at most one queue ARN.
/// In total, the rows use at most 25 MB of disk space. They are not held in memory.
pub const ATTEMPTS_MAX: u64 = 65_536;

/// Maximum number of expired attempts to delete while applying a single log entry. This limit does
/// not apply to attempts that are evicted because [`ATTEMPTS_MAX`] was reached.
const SWEEP_ATTEMPTS_PER_ENTRY: usize = 64;

const ROW_NAME: &str = "attempt row";

/// Checks whether this attempt is a duplicate or has arrived too late. In either case, returns the
/// outcome that should be reported. Otherwise returns `None`, and the caller must execute the
/// command.
pub(super) fn stored_outcome<V: View>(
    context: &Context<'_, V>,
    attempt: Attempt,
    command: &Command,
) -> Result<Option<Outcome>, StoreError> {
    let Some(last) = latest_attempt(context, RequestId(attempt.call))? else {
        return Ok(None);
    };
    let is_late = attempt.number < last.attempt;
    if attempt.number == 1 && !is_late {
        return Ok(None);
    }
    match last.call.filter(|call| call.outcome.is_some()) {
        Some(call) => replay_outcome(context, call, command).map(Some),
        None => Ok(is_late.then_some(Outcome::Rejected(MetaRejection::LateAttempt))),
    }
}

/// Stores the outcome of an attempt, unless a higher-numbered attempt is already stored.
pub(super) fn store_outcome<V: View>(
    context: &mut Context<'_, V>,
    attempt: Attempt,
    outcome: &Outcome,
) -> Result<(), StoreError> {
    let call = RequestId(attempt.call);
    let last = latest_attempt(context, call)?;
    if last.is_some_and(|last| attempt.number < last.attempt) {
        return Ok(());
    }
    let number = context.state.next_attempt;
    context.state.next_attempt += 1;
    context.txn.put(&keys::attempt_number(number), &call.0);
    let row = proto::AttemptRow {
        number,
        attempt: attempt.number,
        call: Some(proto::CallRow {
            at_ms: context.state.clock.0,
            outcome: encode_outcome(outcome),
        }),
    };
    rows::put(&mut context.txn, keys::attempt(call), &row);
    if context.state.next_attempt - context.state.first_attempt > ATTEMPTS_MAX {
        delete_oldest(context)?;
    }
    Ok(())
}

/// Encodes an outcome for storage. Returns `None` if the command had no effect.
fn encode_outcome(outcome: &Outcome) -> Option<StoredOutcome> {
    match outcome {
        // The queue already existed, but the client's request still succeeded. Store the outcome as
        // `Created`, so that a retry succeeds as well.
        Outcome::CreateQueue(CreateQueueOutcome::Exists(record)) => {
            Some(StoredOutcome::Created(record.info.id.0))
        }
        // Store the queue ID, because a retry can no longer find the deleted queue by name. The
        // retry needs the ID in order to wait for the deletion to finish.
        Outcome::DeleteQueue(DeleteQueueOutcome::Dropping(queue)) => {
            Some(StoredOutcome::DroppingQueue(queue.0))
        }
        outcome => stored::encode(outcome),
    }
}

/// Deletes a bounded number of expired attempts.
pub(super) fn sweep<V: View>(context: &mut Context<'_, V>) -> Result<(), StoreError> {
    let mut deleted = 0;
    while context.state.first_attempt < context.state.next_attempt {
        let (_, row) = oldest(context)?;
        let at = row
            .and_then(|row| row.call)
            .map(|call| Timestamp(call.at_ms));
        if at.is_some_and(|at| context.state.clock.ms_since(at) < ATTEMPT_RETENTION_MS) {
            return Ok(());
        }
        if deleted == SWEEP_ATTEMPTS_PER_ENTRY {
            context.applied.background_work = true;
            return Ok(());
        }
        delete_oldest(context)?;
        deleted += 1;
    }
    Ok(())
}

fn delete_oldest<V: View>(context: &mut Context<'_, V>) -> Result<(), StoreError> {
    let (call, row) = oldest(context)?;
    if row.is_some() {
        context.txn.delete(keys::attempt(call));
    }
    let number = keys::attempt_number(context.state.first_attempt);
    context.txn.delete(&number);
    context.state.first_attempt += 1;
    Ok(())
}

/// Returns the call ID of the oldest stored attempt, along with the attempt's row. A later attempt
/// of the same call overwrites that row, in which case `None` is returned in its place.
///
/// The caller must make sure that at least one attempt is stored.
fn oldest<V: View>(
    context: &Context<'_, V>,
) -> Result<(RequestId, Option<proto::AttemptRow>), StoreError> {
    let number = context.state.first_attempt;
    let id: Option<Bytes> = context.txn.get(&keys::attempt_number(number))?;
    let call = RequestId::decode(&id.unwrap_or_default());
    let call = call.map_err(|error| rows::corrupt(ROW_NAME, error))?;
    let row = latest_attempt(context, call)?;
    Ok((call, row.filter(|row| row.number == number)))
}

fn latest_attempt<V: View>(
    context: &Context<'_, V>,
    call: RequestId,
) -> Result<Option<proto::AttemptRow>, StoreError> {
    rows::get(&context.txn, &keys::attempt(call))
}
