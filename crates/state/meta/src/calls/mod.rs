//! Deduplicates repeated proposals.
//!
//! A node does not always learn the outcome of a command that it proposed. In that case it proposes
//! the command again with the same call ID. If the first proposal took effect, its outcome was
//! stored under that ID. The repeated proposal then returns the stored outcome and changes nothing,
//! regardless of any commands that were applied in between.
//!
//! The outcome of a command that had no effect is not stored. Executing such a command again is
//! safe, because the result is the same as if the call had arrived later.
//!
//! Retries by clients are handled separately, in [`attempts`].
//!
//! Invariant: every sequence number in `State::first_call..State::next_call` has a row that
//! contains a call ID, and that call ID has a row with the outcome.

mod attempts;
mod origin;
mod stored;

use bytes::Bytes;
use squorum_proto::meta::call_row::Outcome as StoredOutcome;
use squorum_proto::{MalformedError, meta as proto};
use squorum_store::{StoreError, Txn, View};
use squorum_types::{Feature, QueueId, Timestamp};

pub use self::attempts::{ATTEMPT_RETENTION_MS, ATTEMPTS_MAX};
pub(crate) use self::origin::Origin;
use crate::command::context::Context;
use crate::command::{Command, CreateQueueOutcome, DeleteQueueOutcome, RequestId};
use crate::{MetaRejection, Outcome, keys, rows};

/// How long we keep the outcome of a call, as measured by the log clock. An outcome may be evicted
/// sooner if the number of stored calls reaches its limit.
///
/// The outcome must be kept for as long as a duplicate proposal can still arrive. A node retries a
/// proposal for 5 to 13 s, and a stalled connection or process can delay a duplicate by several more
/// seconds. The rest of the retention period is a safety margin for clock adjustments.
pub const CALL_RETENTION_MS: u64 = 60_000;

/// Maximum number of calls whose outcomes we retain below [`Feature::MetadataBatches`].
pub const CALLS_MAX: u64 = 16_384;

/// Maximum number of calls whose outcomes we retain. Each takes a few hundred bytes on disk.
///
/// An outcome must not be evicted while a node is still retrying its proposal. With this limit,
/// that would take more than 50,000 calls per second for 5 s.
const BATCHED_CALLS_MAX: u64 = 16 * CALLS_MAX;

/// Maximum number of expired calls to delete while applying a single log entry. This limit does not
/// apply to calls that are evicted because too many are stored.
const SWEEP_CALLS_PER_ENTRY: usize = 64;

const ROW_NAME: &str = "call row";

/// Checks whether `call` has already taken effect, and returns its stored outcome if so.
fn stored_outcome<V: View>(
    context: &Context<'_, V>,
    call: RequestId,
    command: &Command,
) -> Result<Option<Outcome>, StoreError> {
    let row: Option<proto::CallRow> = rows::get(&context.txn, &keys::call(call))?;
    row.map(|row| replay_outcome(context, row, command))
        .transpose()
}

/// Reconstructs the outcome of a repeated command from the stored row.
fn replay_outcome<V: View>(
    context: &Context<'_, V>,
    row: proto::CallRow,
    command: &Command,
) -> Result<Outcome, StoreError> {
    let corrupt = |error: MalformedError| rows::corrupt(ROW_NAME, error);
    let stored = row.outcome.ok_or(MalformedError("outcome"));
    Ok(match (stored.map_err(corrupt)?, command) {
        (StoredOutcome::Created(queue), Command::CreateQueue(create)) => {
            let created_at = Timestamp(row.at_ms);
            let record = create.created_queue(context, QueueId(queue), created_at)?;
            Outcome::CreateQueue(CreateQueueOutcome::Created(Box::new(record)))
        }
        (StoredOutcome::Dropping(_), Command::DeleteQueue(delete)) => {
            Outcome::DeleteQueue(DeleteQueueOutcome::Dropping(delete.queue))
        }
        // The stored outcome belongs to a different kind of command, so the call ID has been
        // reused. Call IDs are random, so this can only happen if a node is faulty.
        (StoredOutcome::Created(_) | StoredOutcome::Dropping(_), _) => {
            Outcome::Rejected(MetaRejection::Malformed("call id"))
        }
        (other, _) => stored::decode(other).map_err(corrupt)?,
    })
}

/// Stores the outcome of a command, unless the command had no effect.
fn store_outcome<V: View>(
    context: &mut Context<'_, V>,
    call: RequestId,
    outcome: &Outcome,
) -> Result<(), StoreError> {
    let Some(outcome) = stored::encode(outcome) else {
        return Ok(());
    };
    let row = proto::CallRow {
        at_ms: context.state.clock.0,
        outcome: Some(outcome),
    };
    rows::put(&mut context.txn, keys::call(call), &row);
    let number = context.state.next_call;
    context.state.next_call += 1;
    context.txn.put(&keys::call_number(number), &call.0);
    let cluster = context.cluster.as_ref();
    let is_batched = cluster.is_some_and(|it| it.feature_level.has(Feature::MetadataBatches));
    let count_max = if is_batched {
        BATCHED_CALLS_MAX
    } else {
        CALLS_MAX
    };
    if context.state.next_call - context.state.first_call > count_max {
        let (oldest, _) = oldest(context)?;
        delete_oldest(context, oldest);
    }
    Ok(())
}

/// Deletes expired calls and attempts, up to a fixed limit per log entry. Sets `background_work` if
/// there are more to delete.
pub(crate) fn sweep<V: View>(context: &mut Context<'_, V>) -> Result<(), StoreError> {
    sweep_calls(context)?;
    attempts::sweep(context)
}

fn sweep_calls<V: View>(context: &mut Context<'_, V>) -> Result<(), StoreError> {
    let mut deleted = 0;
    while context.state.first_call < context.state.next_call {
        let (call, at) = oldest(context)?;
        if context.state.clock.ms_since(at) < CALL_RETENTION_MS {
            return Ok(());
        }
        if deleted == SWEEP_CALLS_PER_ENTRY {
            context.applied.background_work = true;
            return Ok(());
        }
        delete_oldest(context, call);
        deleted += 1;
    }
    Ok(())
}

/// Returns the ID and timestamp of the oldest stored call. Must not be called when no calls are
/// stored.
fn oldest<V: View>(context: &Context<'_, V>) -> Result<(RequestId, Timestamp), StoreError> {
    let missing = || rows::corrupt(ROW_NAME, "the row is missing");
    let number = keys::call_number(context.state.first_call);
    let id: Option<Bytes> = context.txn.get(&number)?;
    let call = RequestId::decode(&id.ok_or_else(missing)?);
    let call = call.map_err(|error| rows::corrupt(ROW_NAME, error))?;
    let row: Option<proto::CallRow> = rows::get(&context.txn, &keys::call(call))?;
    Ok((call, Timestamp(row.ok_or_else(missing)?.at_ms)))
}

fn delete_oldest<V: View>(context: &mut Context<'_, V>, call: RequestId) {
    let number = keys::call_number(context.state.first_call);
    context.txn.delete(&number);
    context.txn.delete(keys::call(call));
    context.state.first_call += 1;
}
