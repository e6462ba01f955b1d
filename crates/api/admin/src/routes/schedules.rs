//! Handlers for the routes under `/schedules`.

use std::time::Duration;

use axum::Extension;
use axum::extract::{Query, State};
use axum::http::StatusCode;
use axum::response::Response;
use serde::Deserialize;
use serde::de::IgnoredAny;
use squorum_admin_api::schedules::{
    LastRun, PAGE_LENGTH_MAX, PendingRetry, RoleCheck, RunCounts, RunFailure, RunOutcome,
    ScheduleDetails, ScheduleList, ScheduleState, ScheduleSummary, ScheduleTotal, ScheduledTime,
};
use squorum_identities::{AccessState, Identities};
use squorum_proto::schedule::{self as stored, Schedule, Summary};
use squorum_schedules::{
    GroupArn, RunError, ScheduleArn, ScheduleError, format_utc, lifecycle, listing, schedules,
};
use squorum_types::service::{Authorized, ServiceError};
use tokio::time::timeout;

use super::request::JsonBody;
use super::response::{json, rejection};
use super::{Target, schedule_access};
use crate::state::AdminState;

const LIMIT_DEFAULT: usize = 100;
const COUNT_TIME_MAX: Duration = Duration::from_secs(2);
const NEXT_RUNS: usize = 5;
const INVALID_NAME: &str = "invalid schedule name, group name, account ID or region";

/// The handlers take the account and the region from the target, for which the request was authorized.
#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields)]
pub(crate) struct ListParameters {
    #[serde(rename = "account")]
    _account: Option<IgnoredAny>,
    #[serde(rename = "region")]
    _region: Option<IgnoredAny>,
    group: Option<String>,
    #[serde(default)]
    prefix: String,
    #[serde(default)]
    search: String,
    state: Option<ScheduleState>,
    outcome: Option<OutcomeFilter>,
    #[serde(default)]
    after: String,
    limit: Option<usize>,
}

#[derive(Clone, Copy, Debug, Deserialize)]
#[serde(rename_all = "snake_case")]
enum OutcomeFilter {
    Failing,
    Enqueued,
    DeadLettered,
    Dropped,
}

impl ListParameters {
    fn selects(&self, name: &str, summary: &Summary) -> bool {
        use RunOutcome::{DeadLettered, Dropped, Enqueued};
        let last = outcome(summary.last_outcome());
        let has_outcome = self.outcome.is_none_or(|wanted| match wanted {
            OutcomeFilter::Failing => {
                summary.failed_attempts > 0 || matches!(last, Some(DeadLettered | Dropped))
            }
            OutcomeFilter::Enqueued => last == Some(Enqueued),
            OutcomeFilter::DeadLettered => last == Some(DeadLettered),
            OutcomeFilter::Dropped => last == Some(Dropped),
        });
        let search = self.search.as_bytes();
        has_outcome
            && self.state.is_none_or(|it| it == state_of(summary))
            && (search.is_empty()
                || (name.as_bytes().windows(search.len()))
                    .any(|it| it.eq_ignore_ascii_case(search)))
    }
}

#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields)]
pub(crate) struct ShowParameters {
    #[serde(rename = "account")]
    _account: Option<IgnoredAny>,
    #[serde(rename = "region")]
    _region: Option<IgnoredAny>,
}

pub(crate) async fn list(
    State(state): State<AdminState>,
    Extension(target): Extension<Authorized<Target>>,
    Query(parameters): Query<ListParameters>,
) -> Result<Response, Response> {
    let invalid = |reason| rejection(StatusCode::BAD_REQUEST, reason);
    let (account, region) = target.scope.as_ref().ok_or_else(|| invalid(INVALID_NAME))?;
    let count_max = parameters.limit.unwrap_or(LIMIT_DEFAULT);
    if !(1..=PAGE_LENGTH_MAX).contains(&count_max) {
        return Err(invalid("limit must be a number from 1 to 1000"));
    }
    let query = listing::Query {
        region,
        account,
        group: parameters.group.as_deref(),
        prefix: &parameters.prefix,
        filter: &|name, summary| parameters.selects(name, summary),
        after: &parameters.after,
    };
    let running = state.running().ok_or_else(|| starting(&state))?;
    let store = &**running.node.gateway();
    let page = listing::list(store, query, count_max).await;
    let page = page.map_err(|error| failure(&error))?;
    let is_first = query.after.is_empty();
    let (rest, is_exact) = match page.next.as_deref().filter(|_| is_first) {
        Some(after) => {
            // A group that is slow or unavailable must not fail a page that does not need it.
            let count = listing::count(store, listing::Query { after, ..query });
            let counted = timeout(COUNT_TIME_MAX, count).await;
            counted.ok().and_then(Result::ok).unwrap_or((0, false))
        }
        None => (0, true),
    };
    let count = page.schedules.len() + rest;
    let rows = page.schedules.into_iter();
    Ok(json(&ScheduleList {
        schedules: rows.map(|(arn, it)| summary(&arn, it)).collect(),
        next: page.next,
        total: is_first.then_some(ScheduleTotal { count, is_exact }),
    }))
}

pub(crate) async fn show(
    State(state): State<AdminState>,
    Extension(target): Extension<Authorized<Target>>,
    _: Query<ShowParameters>,
) -> Result<Response, Response> {
    let arn = target.schedule();
    let arn = arn.ok_or_else(|| rejection(StatusCode::BAD_REQUEST, INVALID_NAME))?;
    let running = state.running().ok_or_else(|| starting(&state))?;
    let schedule = schedules::get(&**running.node.gateway(), &arn).await;
    let schedule = schedule.map_err(|error| failure(&error))?;
    Ok(json(&details(&arn, schedule)))
}

#[derive(Debug, Deserialize)]
pub(crate) struct CheckParameters {
    role: String,
    target: String,
}

pub(crate) async fn check(
    State(state): State<AdminState>,
    Extension(target): Extension<Authorized<Target>>,
    Query(it): Query<CheckParameters>,
) -> Result<Response, Response> {
    let arn = target.schedule();
    let arn = arn.ok_or_else(|| rejection(StatusCode::BAD_REQUEST, INVALID_NAME))?;
    let running = state.running().ok_or_else(|| starting(&state))?;
    let access = running.node.gateway().access().await;
    let is_enforced = access.map_err(|it| failure(&it.into()))?.state == AccessState::Closed;
    let denial = schedule_access::denial(&running, &arn, &it.role, &it.target, None).await;
    let denial = denial.filter(|_| is_enforced);
    Ok(json(&RoleCheck { denial }))
}

pub(crate) async fn run(
    State(state): State<AdminState>,
    Extension(target): Extension<Authorized<Target>>,
    _: Query<ShowParameters>,
    _: JsonBody<IgnoredAny>,
) -> Result<Response, Response> {
    let arn = target.schedule();
    let arn = arn.ok_or_else(|| rejection(StatusCode::BAD_REQUEST, INVALID_NAME))?;
    let running = state.running().ok_or_else(|| starting(&state))?;
    let run = schedules::run_now(&**running.node.gateway(), &*running.schedule_targets, &arn);
    let reason = match Box::pin(run).await.map_err(|error| failure(&error))? {
        Ok(schedule) => return Ok(json(&summary(&arn, lifecycle::summary(&schedule)))),
        Err(RunError::Permanent(it) | RunError::Temporary(it)) => it.message,
        Err(RunError::Postponed(reason)) => reason,
    };
    let reason = format!("the run failed, and nothing was sent: {reason}");
    Err(rejection(StatusCode::CONFLICT, &reason))
}

impl Target {
    /// Returns the schedule that the request names, or `None` if a part of its name is invalid.
    pub(crate) fn schedule(&self) -> Option<ScheduleArn> {
        let (account, region) = self.scope.clone()?;
        GroupArn::new(region, account, &self.group)?.schedule(&self.name)
    }
}

fn starting(state: &AdminState) -> Response {
    rejection(StatusCode::SERVICE_UNAVAILABLE, &state.startup_status())
}

fn failure(error: &ScheduleError) -> Response {
    match error {
        ScheduleError::NoGroup(_) => {
            rejection(StatusCode::NOT_FOUND, "the schedule group does not exist")
        }
        ScheduleError::NoSchedule(_) => {
            rejection(StatusCode::NOT_FOUND, "the schedule does not exist")
        }
        ScheduleError::Service(ServiceError::Internal { .. }) => {
            tracing::error!(%error, "could not read schedules for an admin request");
            rejection(StatusCode::INTERNAL_SERVER_ERROR, &error.to_string())
        }
        _ => rejection(StatusCode::SERVICE_UNAVAILABLE, &error.to_string()),
    }
}

fn summary(arn: &ScheduleArn, summary: Summary) -> ScheduleSummary {
    ScheduleSummary {
        arn: arn.to_string(),
        group: arn.group.name().to_owned(),
        name: arn.name().to_owned(),
        state: state_of(&summary),
        last_outcome: outcome(summary.last_outcome()),
        expression: summary.expression,
        time_zone: summary.time_zone,
        target: summary.target_arn,
        next_run_at_ms: summary.next_run_at_ms,
        failed_attempts: summary.failed_attempts,
        last_run_at_ms: summary.last_run_at_ms,
        last_run_ended_at_ms: summary.last_run_ended_at_ms,
        modified_at_ms: summary.modified_at_ms,
    }
}

fn state_of(summary: &Summary) -> ScheduleState {
    match (summary.is_disabled, summary.next_run_at_ms) {
        (true, _) => ScheduleState::Disabled,
        (false, Some(_)) => ScheduleState::Enabled,
        (false, None) => ScheduleState::Completed,
    }
}

fn details(arn: &ScheduleArn, schedule: Schedule) -> ScheduleDetails {
    let summary = summary(arn, lifecycle::summary(&schedule));
    let upcoming = Vec::from_iter(lifecycle::upcoming(&schedule).take(NEXT_RUNS));
    let definition = schedule.definition.unwrap_or_default();
    // This node's time zone database may lack a zone that another node has accepted.
    let timetable = lifecycle::timetable_of(&definition).ok();
    let time = |at_ms| ScheduledTime {
        at_ms,
        local: (timetable.as_ref()).map_or_else(|| format_utc(at_ms), |it| it.format_local(at_ms)),
    };
    let target = definition.target.unwrap_or_default();
    let counts = schedule.counts.unwrap_or_default();
    ScheduleDetails {
        summary,
        description: definition.description,
        start_ms: definition.start_ms,
        end_ms: definition.end_ms,
        window_minutes: Some(definition.window_minutes).filter(|it| *it > 0),
        is_deleted_after_completion: definition.is_deleted_after_completion,
        role: target.role_arn,
        input: target.input,
        message_group_id: Some(target.message_group_id).filter(|it| !it.is_empty()),
        dead_letter_queue: Some(target.dead_letter_arn).filter(|it| !it.is_empty()),
        retries_max: target.retries_max,
        age_max_seconds: target.age_max_seconds,
        created_at_ms: schedule.created_at_ms,
        next_runs: upcoming.into_iter().map(time).collect(),
        retry: schedule.next.and_then(|run| {
            Some(PendingRetry {
                first_attempt_at_ms: run.first_attempt_at_ms,
                due_at_ms: run.due_at_ms,
                failure: run_failure(run.failure?),
            })
        }),
        last_run: schedule.last.and_then(|run| {
            Some(LastRun {
                scheduled: time(run.scheduled_at_ms),
                ended_at_ms: run.ended_at_ms,
                outcome: outcome(run.outcome())?,
                failure: run.failure.map(run_failure),
            })
        }),
        counts: RunCounts {
            enqueued: counts.enqueued,
            failed: counts.failed,
            skipped: counts.skipped,
        },
    }
}

fn outcome(outcome: stored::RunOutcome) -> Option<RunOutcome> {
    match outcome {
        stored::RunOutcome::Unspecified => None,
        stored::RunOutcome::Enqueued => Some(RunOutcome::Enqueued),
        stored::RunOutcome::DeadLettered => Some(RunOutcome::DeadLettered),
        stored::RunOutcome::Dropped => Some(RunOutcome::Dropped),
    }
}

fn run_failure(stored::Failure { code, message }: stored::Failure) -> RunFailure {
    RunFailure { code, message }
}
