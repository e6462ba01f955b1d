//! Calls that clients make again because they got no answer: through any node, with the same id and
//! a higher number. Since feature level 2.
//!
//! 1. An attempt after one that did something has its outcome, and no effect of its own.
//! 2. An attempt that comes after a higher one does nothing: it was stuck on its way, and its
//!    client has gone on since.
//! 3. A first attempt after another first one is a new call: there are clients that use an id
//!    again.
//!
//! Attempts are numbered over all calls, and the lowest numbers are forgotten first. The row of a
//! call is that of its last attempt; the numbers of the ones before lead to nothing any more.
//!
//! Invariant: each number from `State::first_attempt` up to `State::next_attempt` has a row.

use bytes::Bytes;
use squorum_proto::meta as proto;
use squorum_proto::meta::call_row::Outcome as Kept;
use squorum_store::{StoreError, Txn, View};
use squorum_types::{Attempt, Timestamp};

use super::{kept, told_again};
use crate::command::{Command, CreateQueueOutcome, DeleteQueueOutcome, RequestId};
use crate::context::Context;
use crate::{MetaRejection, Outcome, keys, rows};

/// How long a call is remembered after its last attempt, by the log's time, unless too many come
/// after it. SDKs give up within a minute or two.
pub const ATTEMPT_MEMORY_MS: u64 = 5 * 60 * 1000;

/// Attempts that are remembered at most: over 200 a second for as long as one is. Only a hash of an
/// id is kept, and the longest outcome has a queue's ARN, so that all attempts take 25 MB at the
/// worst, none of it in memory.
pub const ATTEMPTS_MAX: u64 = 65_536;

/// Attempts that one entry forgets at most, beyond those that it brings.
const SWEEP_ATTEMPTS_PER_ENTRY: usize = 64;

const WHAT: &str = "attempt row";

/// The outcome of an attempt whose command need not run; `None` if the command has to run.
pub(super) fn outcome_of<V: View>(
    context: &Context<'_, V>,
    attempt: Attempt,
    command: &Command,
) -> Result<Option<Outcome>, StoreError> {
    let Some(last) = last_of(context, RequestId(attempt.call))? else {
        return Ok(None);
    };
    let is_late = attempt.number < last.attempt;
    if attempt.number == 1 && !is_late {
        return Ok(None);
    }
    match last.call.filter(|call| call.outcome.is_some()) {
        Some(call) => told_again(context, call, command).map(Some),
        None => Ok(is_late.then_some(Outcome::Rejected(MetaRejection::LateAttempt))),
    }
}

/// Keeps what an attempt came to, unless there was a higher one.
pub(super) fn keep<V: View>(
    context: &mut Context<'_, V>,
    attempt: Attempt,
    outcome: &Outcome,
) -> Result<(), StoreError> {
    let call = RequestId(attempt.call);
    let last = last_of(context, call)?;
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
        forget_oldest(context)?;
    }
    Ok(())
}

/// `None` for what did nothing.
fn encode_outcome(outcome: &Outcome) -> Option<Kept> {
    match outcome {
        // The client has its queue, whichever call created it.
        Outcome::CreateQueue(CreateQueueOutcome::Exists(record)) => {
            Some(Kept::Created(record.info.id.0))
        }
        // A later attempt does not find the queue, but has to wait for its end.
        Outcome::DeleteQueue(DeleteQueueOutcome::Dropping(queue)) => {
            Some(Kept::DroppingQueue(queue.0))
        }
        outcome => kept::encode(outcome),
    }
}

/// Forgets some of the attempts whose time is over.
pub(super) fn sweep<V: View>(context: &mut Context<'_, V>) -> Result<(), StoreError> {
    let mut forgotten = 0;
    while context.state.first_attempt < context.state.next_attempt {
        let (_, row) = oldest(context)?;
        let at = row
            .and_then(|row| row.call)
            .map(|call| Timestamp(call.at_ms));
        if at.is_some_and(|at| context.state.clock.ms_since(at) < ATTEMPT_MEMORY_MS) {
            return Ok(());
        }
        if forgotten == SWEEP_ATTEMPTS_PER_ENTRY {
            context.applied.background_work = true;
            return Ok(());
        }
        forget_oldest(context)?;
        forgotten += 1;
    }
    Ok(())
}

fn forget_oldest<V: View>(context: &mut Context<'_, V>) -> Result<(), StoreError> {
    let (call, row) = oldest(context)?;
    if row.is_some() {
        context.txn.delete(keys::attempt(call));
    }
    let number = keys::attempt_number(context.state.first_attempt);
    context.txn.delete(&number);
    context.state.first_attempt += 1;
    Ok(())
}

/// The call of the oldest remembered attempt, and its row, unless a later attempt has replaced the
/// row. Some attempt has to be remembered.
fn oldest<V: View>(
    context: &Context<'_, V>,
) -> Result<(RequestId, Option<proto::AttemptRow>), StoreError> {
    let number = context.state.first_attempt;
    let id: Option<Bytes> = context.txn.get(&keys::attempt_number(number))?;
    let call = RequestId::decode(&id.unwrap_or_default());
    let call = call.map_err(|error| rows::corrupt(WHAT, error))?;
    let row = last_of(context, call)?;
    Ok((call, row.filter(|row| row.number == number)))
}

fn last_of<V: View>(
    context: &Context<'_, V>,
    call: RequestId,
) -> Result<Option<proto::AttemptRow>, StoreError> {
    rows::get(&context.txn, &keys::attempt(call))
}
