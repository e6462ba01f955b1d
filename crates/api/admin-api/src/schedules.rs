//! Types for `/schedules`, which reports on the schedules of the EventBridge Scheduler API.
//!
//! `GET /schedules` accepts the parameters `account`, `region`, `group`, `prefix`, `search`, `state`,
//! `outcome`, `limit` and `after`. `GET /schedules/{group}/{name}` accepts `account` and `region`.
//! The account defaults to the caller's.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

/// The maximum value of `limit`.
pub const PAGE_LENGTH_MAX: usize = 1_000;

/// The response to `GET /schedules`.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct ScheduleList {
    /// Up to `limit` schedules, sorted by group and name. A page may be short or empty even though
    /// more pages follow.
    pub schedules: Vec<ScheduleSummary>,
    /// The value to pass as `after` to fetch the next page. Omitted on the last page.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub next: Option<String>,
    /// The number of matching schedules on all pages. Only the first page has it.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub total: Option<ScheduleTotal>,
}

/// The number of schedules that match a request.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct ScheduleTotal {
    /// The number of matches that were found.
    pub count: usize,
    /// Whether every schedule was examined. The count ends 100,000 schedules after the first page,
    /// and covers only that page if it fails or takes more than two seconds.
    pub is_exact: bool,
}

/// The timing, the target and the latest outcome of a schedule.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct ScheduleSummary {
    /// The ARN of the schedule.
    pub arn: String,
    /// The name of the schedule's group.
    pub group: String,
    /// The name of the schedule.
    pub name: String,
    /// Whether the schedule has runs left.
    pub state: ScheduleState,
    /// The `at()`, `rate()` or `cron()` expression.
    pub expression: String,
    /// The time zone of the expression, such as `Europe/Berlin`.
    pub time_zone: String,
    /// The ARN of the queue, the topic or the universal target.
    pub target: String,
    /// The scheduled time of the pending run, in milliseconds since the Unix epoch. It is in the
    /// past while that run is being retried. Null unless the state is `enabled`.
    pub next_run_at_ms: Option<u64>,
    /// The number of failed attempts at the pending run.
    pub failed_attempts: u32,
    /// The scheduled time of the last run that ended, in milliseconds since the Unix epoch. Null if
    /// there has been none.
    pub last_run_at_ms: Option<u64>,
    /// The time at which that run ended, in milliseconds since the Unix epoch. Null if there has been
    /// none. In a list, it is also null if version 0.4.0 was the last to run or change the schedule.
    pub last_run_ended_at_ms: Option<u64>,
    /// The outcome of that run. Null if there has been none.
    pub last_outcome: Option<RunOutcome>,
    /// The time at which the schedule was last changed, in milliseconds since the Unix epoch.
    #[serde(default)]
    pub modified_at_ms: u64,
}

/// The state of a schedule.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "snake_case")]
pub enum ScheduleState {
    /// The schedule has a pending run.
    Enabled,
    /// The schedule has been disabled.
    Disabled,
    /// The schedule has no runs left. The Scheduler API reports this state as `ENABLED`.
    Completed,
}

impl ScheduleState {
    pub fn as_str(self) -> &'static str {
        match self {
            ScheduleState::Enabled => "enabled",
            ScheduleState::Disabled => "disabled",
            ScheduleState::Completed => "completed",
        }
    }
}

/// The way in which a run ended.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "snake_case")]
pub enum RunOutcome {
    /// The message was enqueued for the target.
    Enqueued,
    /// The run failed, and its message was sent to the schedule's dead-letter queue.
    DeadLettered,
    /// The run failed, and its message was discarded.
    Dropped,
}

impl RunOutcome {
    /// Returns a short description for use in a table.
    pub fn text(self) -> &'static str {
        match self {
            RunOutcome::Enqueued => "enqueued",
            RunOutcome::DeadLettered => "dead-lettered",
            RunOutcome::Dropped => "dropped",
        }
    }
}

/// The response to `GET /schedules/{group}/{name}`.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct ScheduleDetails {
    #[serde(flatten)]
    pub summary: ScheduleSummary,
    /// The description, if the schedule has one.
    pub description: Option<String>,
    /// The `StartDate`, in milliseconds since the Unix epoch. Null if there is none.
    pub start_ms: Option<u64>,
    /// The `EndDate`, in milliseconds since the Unix epoch. Null if there is none.
    pub end_ms: Option<u64>,
    /// The length of the flexible time window, in minutes. Null if the window is off.
    pub window_minutes: Option<u32>,
    /// Whether the schedule is deleted after its last run.
    pub is_deleted_after_completion: bool,
    /// The ARN of the role as which the runs are authorized.
    pub role: String,
    /// The `Input`, with its placeholders. Null if there is none.
    pub input: Option<String>,
    /// The message group ID for the target queue. Null if there is none.
    pub message_group_id: Option<String>,
    /// The ARN of the queue that receives failed runs. Null if there is none.
    pub dead_letter_queue: Option<String>,
    /// The `MaximumRetryAttempts` of the retry policy.
    pub retries_max: u32,
    /// The `MaximumEventAgeInSeconds` of the retry policy.
    pub age_max_seconds: u32,
    /// The time at which the schedule was created, in milliseconds since the Unix epoch.
    pub created_at_ms: u64,
    /// The scheduled times of the next five runs, starting with the pending one.
    pub next_runs: Vec<ScheduledTime>,
    /// The next attempt at the pending run. Null unless an attempt at that run has failed.
    pub retry: Option<PendingRetry>,
    /// The last run that ended. Null if there has been none.
    pub last_run: Option<LastRun>,
    /// The number of runs since the schedule was created.
    pub counts: RunCounts,
}

/// The response to `GET /schedules/{group}/{name}/check`.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct RoleCheck {
    /// The error with which the runs would be denied. Null if they would be allowed.
    pub denial: Option<String>,
}

/// The scheduled time of a run.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct ScheduledTime {
    /// The time in milliseconds since the Unix epoch.
    pub at_ms: u64,
    /// The time in the schedule's zone, such as `2027-01-03T10:30:00+01:00`.
    pub local: String,
}

/// A run that has failed and will be attempted again.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct PendingRetry {
    /// The time of the first attempt, in milliseconds since the Unix epoch.
    pub first_attempt_at_ms: u64,
    /// The time of the next attempt, in milliseconds since the Unix epoch.
    pub due_at_ms: u64,
    /// The reason that the most recent attempt failed.
    pub failure: RunFailure,
}

/// A run that has ended.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct LastRun {
    /// The time for which the run was scheduled.
    pub scheduled: ScheduledTime,
    /// The time at which the run ended, in milliseconds since the Unix epoch.
    pub ended_at_ms: u64,
    /// The way in which the run ended.
    pub outcome: RunOutcome,
    /// The reason that the run failed. Null if its message was enqueued for the target.
    pub failure: Option<RunFailure>,
}

/// The reason that an attempt at a run failed.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct RunFailure {
    /// An error code in the style of AWS, such as `AccessDenied`.
    pub code: String,
    /// An explanation of the failure.
    pub message: String,
}

/// The number of runs of a schedule, by outcome.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct RunCounts {
    /// The number of runs whose message was enqueued for the target.
    pub enqueued: u64,
    /// The number of runs that were dead-lettered or dropped.
    pub failed: u64,
    /// The number of missed runs that were too old to be made up.
    pub skipped: u64,
}
