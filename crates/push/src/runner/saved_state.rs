//! Saves the failures and drops of this node's jobs, so that a job does not look healthy after it has
//! moved to another node.
//!
//! The state has a record of its own, because a change to the record that defines a job restarts it.

use std::collections::BTreeMap;
use std::time::Duration;

use squorum_functions::records::job_state;
use squorum_functions::{PushHost, has_problem};
use squorum_proto::push::{DropReport, JobReport, JobState};
use squorum_records::{Change, ChangeError, RecordError, TypedRecords};
use squorum_types::Timestamp;
use tokio::time::sleep;

const INTERVAL: Duration = Duration::from_secs(2);
/// Minimum time between two saves of one job.
const SAVE_INTERVAL_MS: u64 = 60_000;
/// A state is forgotten once its job has had no failure for this long. This also removes the states
/// of deleted jobs.
const KEPT_MS: u64 = 24 * 60 * 60 * 1000;
/// Counts that no runner has inherited are forgotten after this time.
const COUNTS_KEPT_MS: u64 = 60 * 60 * 1000;
const STATES_MAX: usize = 1_000;
const CHANGES_PER_ROUND_MAX: usize = 16;

/// Continues from the state that the previous runner of a job has saved, if there is one.
pub(super) fn resume(host: &dyn PushHost, id: &str) {
    let Ok(Some(saved)) = host.get::<JobState>(&job_state(id)) else {
        return;
    };
    if let Some(failures) = saved.value.failures {
        host.push_activity().resume(failures);
    }
    if let Some(drops) = saved.value.drops {
        host.continue_drops(drops);
    }
}

/// Keeps the saved states current. The future never completes.
pub(super) async fn run(host: &dyn PushHost) {
    loop {
        sleep(INTERVAL).await;
        if let Err(error) = Box::pin(round(host)).await {
            tracing::debug!(%error, "could not save the state of the failing jobs");
        }
    }
}

async fn round(host: &dyn PushHost) -> Result<(), ChangeError> {
    let (activity, now) = (host.push_activity(), host.now());
    let mut saved = read_all(host)?;
    let drops = host.recent_drops().into_iter();
    let mut drops = BTreeMap::from_iter(drops.map(|it| (it.subscription.clone(), it)));
    let failing = activity
        .problems(STATES_MAX)
        .0
        .into_iter()
        .map(|job| job.id);
    let mut ids = Vec::from_iter(failing.chain(drops.keys().chain(saved.keys()).cloned()));
    ids.sort_unstable();
    ids.dedup();
    let is_inherited = |state: &JobState| {
        let counts = state.counts.as_ref();
        counts.is_some_and(|it| activity.inherit(it, state.last_term))
    };
    let (mut change, is_full) = (Change::default(), saved.len() >= STATES_MAX);
    for id in ids {
        let old = saved.remove(&id);
        let new = match activity.job(&id) {
            Some(job) => state_of(job, drops.remove(&id), now),
            // The job runs on another node or no longer exists, or the state is a handover.
            None => old.clone().filter(|it| !is_inherited(it)),
        };
        match (old, new.filter(|it| is_recent(it, now))) {
            (Some(_), None) => change = change.remove(&job_state(&id)),
            (old, Some(new)) if old.as_ref().map_or(!is_full, |old| is_due(old, &new)) => {
                change = change.overwrite(&job_state(&id), &new);
            }
            _ => {}
        }
        if change.puts.len() + change.deletes.len() >= CHANGES_PER_ROUND_MAX {
            break;
        }
    }
    match change.is_empty() {
        true => Ok(()),
        false => host.commit(change).await,
    }
}

fn read_all(host: &dyn PushHost) -> Result<BTreeMap<String, JobState>, RecordError> {
    let id_of = |state: &JobState| state.failures.as_ref().map(|it| it.id.clone());
    let key_of = move |state: &JobState| job_state(&id_of(state).unwrap_or_default());
    let states = host.iterate(job_state(""), key_of);
    states
        .map(|state| state.map(|it| (id_of(&it).unwrap_or_default(), it)))
        .collect()
}

/// Returns the state to save for a job, or `None` if it is healthy.
fn state_of(job: JobReport, drops: Option<DropReport>, now: Timestamp) -> Option<JobState> {
    let failures = JobReport {
        id: job.id,
        last_error: job.last_error,
        last_error_at_ms: job.last_error_at_ms,
        consecutive_failures: job.consecutive_failures,
        failing_since_ms: job.failing_since_ms,
        ..JobReport::default()
    };
    (has_problem(&failures) || drops.is_some()).then_some(JobState {
        failures: Some(failures),
        drops,
        saved_at_ms: now.0,
        ..JobState::default()
    })
}

fn is_recent(state: &JobState, now: Timestamp) -> bool {
    if state.counts.is_some() {
        return now.ms_since(Timestamp(state.saved_at_ms)) < COUNTS_KEPT_MS;
    }
    let failed_at_ms = state.failures.as_ref().map_or(0, |it| it.last_error_at_ms);
    now.ms_since(Timestamp(failed_at_ms)) < KEPT_MS
}

fn is_due(old: &JobState, new: &JobState) -> bool {
    let is_failing = |state: &JobState| state.failures.as_ref().is_some_and(has_problem);
    let has_changed = (&old.failures, &old.drops) != (&new.failures, &new.drops);
    // A job that has recovered must not be reported as failing by its next runner.
    (is_failing(old) && !is_failing(new))
        || (has_changed && new.saved_at_ms.abs_diff(old.saved_at_ms) >= SAVE_INTERVAL_MS)
}
