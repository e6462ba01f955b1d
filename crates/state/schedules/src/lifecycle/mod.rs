//! The state changes of a schedule, as pure functions of its stored state and the current time.

#[cfg(test)]
mod tests;

use bytes::Bytes;
use sha2::{Digest, Sha256};
use squorum_proto::schedule::{
    Definition, Failure, LastRun, PendingRun, RunOutcome, Schedule, Summary,
};
use squorum_types::{Feature, Random, Timestamp};

use crate::{CLOCK_STEP_MS_MAX, RunTime, ScheduleError, Timetable, TimetableError};

/// The time after its creation for which a schedule recognizes a retry of the creating request.
const TOKEN_LIFETIME_MS: u64 = 5 * 60 * 1000;
/// A new start date that is less than this far in the past still gets its run.
const START_GRACE_MS: u64 = 60_000;
const RETRY_DELAY_MIN_MS: u64 = 1_000;
const RETRY_DELAY_MAX_MS: u64 = 10 * 60 * 1000;
/// The part of a retry delay beyond this is shortened by up to half.
const RETRY_JITTER_FROM_MS: u64 = 2_000;

pub fn timetable_of(definition: &Definition) -> Result<Timetable, TimetableError> {
    let (expression, zone) = (&definition.expression, &definition.time_zone);
    Timetable::parse(expression, zone, definition.start_ms, definition.end_ms)
}

/// Returns the scheduled times of the pending run and the runs that follow it.
pub fn upcoming(schedule: &Schedule) -> impl Iterator<Item = u64> {
    let timetable = schedule.definition.as_ref().map(timetable_of);
    let timetable = timetable.and_then(Result::ok);
    let first = schedule.next.as_ref().map(time_of);
    let times = std::iter::successors(first, move |it| timetable.as_ref()?.after(*it));
    times.map(|it| it.at_ms)
}

/// Gives a schedule a new definition. A schedule without a definition is being created.
///
/// The pending run is kept unless the timing or the state changes, so that an update neither restarts
/// a rate nor repeats a completed run. The due runs that an update cancels are counted as skipped.
pub fn define(
    mut schedule: Schedule,
    definition: Definition,
    now: Timestamp,
) -> Result<Schedule, ScheduleError> {
    let timetable = timetable_of(&definition)?;
    let (old, previous) = (schedule.definition.take(), schedule.next.take());
    let old = old.unwrap_or_default();
    let has_new_start = timetable.is_recurring() && old.start_ms != definition.start_ms;
    let has_new_end = timetable.is_recurring() && old.end_ms != definition.end_ms;
    let has_new_times = has_new_start
        || (&old.expression, &old.time_zone) != (&definition.expression, &definition.time_zone);
    // A client that starts a schedule "now" expects a run at that time, which has just passed.
    let is_recent = |at_ms: &u64| has_new_start && now.ms_since(Timestamp(*at_ms)) < START_GRACE_MS;
    let from_ms = now
        .0
        .min(definition.start_ms.filter(is_recent).unwrap_or(u64::MAX));
    if (has_new_times || has_new_end) && timetable.first(from_ms).is_none() {
        return Err(ScheduleError::NeverRuns);
    }
    let last_ms = schedule.last.as_ref().map(|it| it.scheduled_at_ms);
    let is_future = |at_ms: u64| at_ms > now.plus_ms(CLOCK_STEP_MS_MAX).0;
    // The pending run is wrong if it was planned while the clock was far ahead.
    let is_from_future = is_future(schedule.modified_at_ms) || last_ms.is_some_and(is_future);
    let is_resumed = old.is_disabled || (has_new_end && previous.is_none());
    let time = if definition.is_disabled {
        None
    } else if has_new_times || is_resumed || is_from_future {
        first_after(&timetable, from_ms, last_ms.filter(|it| !is_future(*it)))
    } else {
        let has_ended =
            |it: &RunTime| has_new_end && definition.end_ms.is_some_and(|end| end < it.at_ms);
        previous.as_ref().map(time_of).filter(|it| !has_ended(it))
    };
    schedule.next = time.map(|time| pending(&schedule.id, &definition, &timetable, time));
    // A one-time schedule that is disabled still runs once it is enabled.
    let is_suspended = definition.is_disabled && !has_new_times && !timetable.is_recurring();
    match previous.filter(|it| it.scheduled_at_ms <= now.0 && !is_suspended) {
        Some(due) if Some(time_of(&due)) != time => {
            let earlier = timetable_of(&old).map_or(0, |it| it.catch_up(time_of(&due), now.0, 0).1);
            schedule.counts.get_or_insert_default().skipped += earlier + 1;
        }
        // A run that is being retried is tried at once, because the update may have repaired it.
        Some(due) if due.failed_attempts > 0 => {
            let due_at_ms = now.0;
            schedule.next = Some(PendingRun { due_at_ms, ..due });
        }
        _ => {}
    }
    schedule.definition = Some(definition);
    schedule.modified_at_ms = now.0;
    Ok(schedule)
}

/// Returns the first run from a time on. It is never the last run again, even if the clock has stepped
/// back since that run.
fn first_after(timetable: &Timetable, from_ms: u64, last_ms: Option<u64>) -> Option<RunTime> {
    let first = timetable.first(from_ms.max(last_ms.unwrap_or(0)))?;
    match last_ms == Some(first.at_ms) {
        true => timetable.after(first),
        false => Some(first),
    }
}

/// Moves the pending run past those that are too old to be made up, and returns their number.
pub fn skip_missed(schedule: &mut Schedule, timetable: &Timetable, now: Timestamp) -> u64 {
    let (Some(definition), Some(next)) = (&schedule.definition, &schedule.next) else {
        return 0;
    };
    // The retry policy decides when to give up a run that has been attempted.
    if next.failed_attempts > 0 {
        return 0;
    }
    // The delay for a flexible window does not count towards the age.
    let now_ms = now
        .0
        .saturating_sub(next.due_at_ms.saturating_sub(next.scheduled_at_ms));
    let (time, skipped) = timetable.catch_up(time_of(next), now_ms, age_max_ms(definition));
    if skipped > 0 {
        schedule.next = Some(pending(&schedule.id, definition, timetable, time));
        schedule.counts.get_or_insert_default().skipped += skipped;
    }
    skipped
}

/// Returns `true` if the retry policy allows another attempt after the one that has just failed.
pub fn may_retry(schedule: &Schedule, now: Timestamp) -> bool {
    let (Some(definition), Some(next)) = (&schedule.definition, &schedule.next) else {
        return false;
    };
    let retries_max = definition.target.as_ref().map_or(0, |it| it.retries_max);
    let age_ms = now.ms_since(Timestamp(next.first_attempt_at_ms));
    next.failed_attempts < retries_max
        && (next.failed_attempts == 0 || age_ms < age_max_ms(definition))
}

/// Records a failed attempt, and delays the next one exponentially.
pub fn retry(mut schedule: Schedule, failure: Failure, now: Timestamp) -> Schedule {
    let next = schedule.next.get_or_insert_default();
    if next.failed_attempts == 0 {
        next.first_attempt_at_ms = now.0;
    }
    let delay_ms = RETRY_DELAY_MIN_MS << next.failed_attempts.min(u32::BITS);
    let delay_ms = delay_ms.min(RETRY_DELAY_MAX_MS);
    // Runs that were throttled together would otherwise be throttled together at every attempt.
    let mut seed = u64::from(next.failed_attempts);
    for byte in schedule.name.bytes() {
        seed = seed.wrapping_mul(31).wrapping_add(byte.into());
    }
    let jitter_ms = Random::new(seed).below(delay_ms.saturating_sub(RETRY_JITTER_FROM_MS) / 2 + 1);
    next.due_at_ms = now.plus_ms(delay_ms - jitter_ms).0;
    next.failed_attempts = next.failed_attempts.saturating_add(1);
    next.failure = Some(failure);
    schedule
}

/// Ends the pending run, and returns what remains of the schedule.
///
/// The next run is computed from the scheduled time and not from `now`, so that a clock that steps
/// back cannot repeat a run.
pub fn finish(
    mut schedule: Schedule,
    timetable: &Timetable,
    (outcome, failure): (RunOutcome, Option<Failure>),
    now: Timestamp,
) -> Option<Schedule> {
    let (definition, ended) = (schedule.definition.as_ref()?, schedule.next.take()?);
    let next = timetable.after(time_of(&ended));
    schedule.next = next.map(|time| pending(&schedule.id, definition, timetable, time));
    if schedule.next.is_none() && definition.is_deleted_after_completion {
        return tombstone(&schedule.name, &summary(&schedule), now);
    }
    let counts = schedule.counts.get_or_insert_default();
    match outcome {
        RunOutcome::Enqueued => counts.enqueued += 1,
        _ => counts.failed += 1,
    }
    schedule.last = Some(LastRun {
        scheduled_at_ms: ended.scheduled_at_ms,
        ended_at_ms: now.0,
        outcome: outcome.into(),
        failure,
    });
    Some(schedule)
}

/// Records a run that a user has requested. The pending run is not affected.
pub fn record_extra_run(mut schedule: Schedule, now: Timestamp) -> Schedule {
    schedule.counts.get_or_insert_default().enqueued += 1;
    schedule.last = Some(LastRun {
        scheduled_at_ms: now.0,
        ended_at_ms: now.0,
        outcome: RunOutcome::Enqueued.into(),
        failure: None,
    });
    schedule
}

/// Returns the tombstone that replaces a schedule which ends at `now`, if it needs one. Without it, a
/// late retry of the creating request would create the schedule again.
fn tombstone(name: &str, ended: &Summary, now: Timestamp) -> Option<Schedule> {
    let expires_at = Timestamp(ended.created_at_ms).plus_ms(TOKEN_LIFETIME_MS);
    (!ended.token_digest.is_empty() && now < expires_at).then(|| Schedule {
        name: name.to_owned(),
        created_at_ms: ended.created_at_ms,
        token_digest: ended.token_digest.clone(),
        next: Some(PendingRun {
            due_at_ms: expires_at.min(now.plus_ms(TOKEN_LIFETIME_MS)).0,
            ..PendingRun::default()
        }),
        ..Schedule::default()
    })
}

/// Returns the tombstone of a schedule that a client deletes, if it needs one. Unlike the tombstone of
/// a completed schedule, it has a modification time and the last run.
pub fn delete(name: &str, deleted: &Summary, now: Timestamp) -> Option<Schedule> {
    Some(Schedule {
        modified_at_ms: now.0,
        last: last_run(deleted),
        ..tombstone(name, deleted, now)?
    })
}

/// Decides the effect of a creation that has the same token and definition as the one of `old`. Returns
/// the schedule to store, or `None` if the request has already had its effect.
///
/// A schedule that a client has deleted is created again. The request could also be a late retry, so a
/// schedule that has run before omits the runs that are already due.
pub fn repeat_creation(
    mut new: Schedule,
    old: &Summary,
) -> Result<Option<Schedule>, TimetableError> {
    let is_deleted = old.is_tombstone && old.modified_at_ms > 0;
    let Some(definition) = new.definition.as_ref().filter(|_| is_deleted) else {
        return Ok(None);
    };
    new.last = last_run(old);
    if let (Some(last), Some(next)) = (&new.last, &new.next) {
        let timetable = timetable_of(definition)?;
        // A dropped run has delivered nothing, so the only run of a schedule may be tried again.
        if last.outcome() == RunOutcome::Dropped && timetable.after(time_of(next)).is_none() {
            return Ok(Some(Schedule { last: None, ..new }));
        }
        let due_ms = last.scheduled_at_ms.max(new.created_at_ms);
        let time = match time_of(next) {
            time if time.at_ms > due_ms => Some(time),
            time => timetable.after(timetable.catch_up(time, due_ms, 0).0),
        };
        new.next = time.map(|time| pending(&new.id, definition, &timetable, time));
        if new.next.is_none() && definition.is_deleted_after_completion {
            return Ok(None);
        }
    }
    Ok(Some(new))
}

/// If a summary lacks the time at which the run ended, the scheduled time stands in for it.
fn last_run(summary: &Summary) -> Option<LastRun> {
    summary.last_run_at_ms.map(|at_ms| LastRun {
        scheduled_at_ms: at_ms,
        ended_at_ms: summary.last_run_ended_at_ms.unwrap_or(at_ms),
        outcome: summary.last_outcome,
        failure: None,
    })
}

/// Returns the summary in the format of a feature level.
pub fn stored_summary(schedule: &Schedule, feature_level: u32) -> Summary {
    let mut summary = summary(schedule);
    if !Feature::RunEndTimes.is_enabled_at(feature_level) {
        summary.last_run_ended_at_ms = None;
    }
    summary
}

pub fn summary(schedule: &Schedule) -> Summary {
    let (next, last) = (schedule.next.as_ref(), schedule.last.as_ref());
    let common = Summary {
        last_run_at_ms: last.map(|it| it.scheduled_at_ms),
        last_run_ended_at_ms: last.map(|it| it.ended_at_ms),
        last_outcome: last.map_or(0, |it| it.outcome),
        is_tombstone: schedule.definition.is_none(),
        token_digest: schedule.token_digest.clone(),
        created_at_ms: schedule.created_at_ms,
        modified_at_ms: schedule.modified_at_ms,
        ..Summary::default()
    };
    let Some(definition) = &schedule.definition else {
        return common;
    };
    let target = definition.target.as_ref();
    Summary {
        is_disabled: definition.is_disabled,
        expression: definition.expression.clone(),
        time_zone: definition.time_zone.clone(),
        target_arn: target.map_or_else(String::new, |it| it.arn.clone()),
        role_arn: target.map_or_else(String::new, |it| it.role_arn.clone()),
        next_run_at_ms: next.map(|it| it.scheduled_at_ms),
        failed_attempts: next.map_or(0, |it| it.failed_attempts),
        ..common
    }
}

/// Identifies a creation. A request with the same token but other `content` is not a retry.
pub(crate) fn token_digest(token: &str, content: &[u8]) -> Bytes {
    Bytes::copy_from_slice(&digest(&[token.as_bytes(), &[0], content]))
}

/// Identifies a run. Consumers may store the result, so it must never change.
pub(crate) fn execution_id(schedule_id: &[u8], scheduled_at_ms: u64) -> [u8; 16] {
    digest(&[schedule_id, &scheduled_at_ms.to_be_bytes()])
}

fn digest(parts: &[&[u8]]) -> [u8; 16] {
    let hash = Sha256::digest(parts.concat());
    std::array::from_fn(|index| hash[index])
}

/// Plans the first attempt at a run. A flexible window delays it, but never beyond the next run.
fn pending(id: &[u8], definition: &Definition, timetable: &Timetable, time: RunTime) -> PendingRun {
    let mut window_ms = u64::from(definition.window_minutes) * 60_000;
    if window_ms > 0
        && let Some(following) = timetable.after(time)
    {
        window_ms = window_ms.min(following.at_ms.saturating_sub(time.at_ms));
    }
    let random = u128::from_be_bytes(execution_id(id, time.at_ms)) as u64;
    PendingRun {
        scheduled_at_ms: time.at_ms,
        local_s: time.local_s,
        due_at_ms: time.at_ms + random.checked_rem(window_ms).unwrap_or(0),
        ..PendingRun::default()
    }
}

fn time_of(run: &PendingRun) -> RunTime {
    RunTime {
        at_ms: run.scheduled_at_ms,
        local_s: run.local_s,
    }
}

fn age_max_ms(definition: &Definition) -> u64 {
    let seconds = definition.target.as_ref().map(|it| it.age_max_seconds);
    u64::from(seconds.unwrap_or_default()) * 1000
}
