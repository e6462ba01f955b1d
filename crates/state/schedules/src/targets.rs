//! The interface through which the runner has a run authorized and its message built.

use std::fmt;

use async_trait::async_trait;
use squorum_proto::schedule::{Failure, Schedule, Target};
use squorum_types::MessageId;
use squorum_types::service::ServiceError;

use crate::{Payload, ScheduleArn, format_utc, lifecycle};

/// Authorizes runs as the role of their schedule, and builds their messages. Neither method enqueues
/// anything.
#[async_trait]
pub trait Targets: Send + Sync + 'static {
    async fn prepare(&self, run: &Run<'_>) -> Result<PreparedRun, RunError>;

    /// Builds the message for the target's dead-letter queue, which must be configured.
    async fn prepare_dead_letter(
        &self,
        run: &Run<'_>,
        failure: &Failure,
    ) -> Result<PreparedRun, RunError>;
}

impl fmt::Debug for dyn Targets {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("Targets")
    }
}

/// One attempt to run a schedule.
#[derive(Clone, Debug)]
pub struct Run<'a> {
    pub arn: &'a ScheduleArn,
    pub target: &'a Target,
    /// The scheme and host for the links in a topic's notifications.
    pub base_url: &'a str,
    pub scheduled_at_ms: u64,
    /// Identifies the run. It is the same in every attempt, and after a restore.
    pub execution_id: String,
    /// The attempt number, starting at 1.
    pub attempt: u32,
}

impl<'a> Run<'a> {
    /// Returns the next attempt at the pending run of a schedule, if it has one.
    pub fn pending(arn: &'a ScheduleArn, schedule: &'a Schedule) -> Option<Run<'a>> {
        let next = schedule.next.as_ref()?;
        Some(Run {
            attempt: next.failed_attempts + 1,
            ..Run::at(arn, schedule, next.scheduled_at_ms)?
        })
    }

    /// Returns the first attempt at a run, or `None` if the schedule is a tombstone.
    pub fn at(arn: &'a ScheduleArn, schedule: &'a Schedule, at_ms: u64) -> Option<Run<'a>> {
        let id = lifecycle::execution_id(&schedule.id, at_ms);
        Some(Run {
            arn,
            target: schedule.definition.as_ref()?.target.as_ref()?,
            base_url: &schedule.base_url,
            scheduled_at_ms: at_ms,
            execution_id: MessageId::from_random(id).to_string(),
            attempt: 1,
        })
    }

    /// Returns the target's input with the context attributes replaced, or `{}` if there is none.
    pub fn input(&self) -> String {
        let attributes = [
            ("schedule-arn", self.arn.to_string()),
            ("scheduled-time", format_utc(self.scheduled_at_ms)),
            ("execution-id", self.execution_id.clone()),
            ("attempt-number", self.attempt.to_string()),
        ];
        let input = self.target.input.as_deref().unwrap_or("{}").to_owned();
        attributes.iter().fold(input, |input, (name, value)| {
            input.replace(&format!("<aws.scheduler.{name}>"), value)
        })
    }
}

pub struct PreparedRun {
    pub payload: Payload,
    /// Called once the payload has been enqueued, for example to update the metrics of a topic.
    pub on_commit: Option<Box<dyn FnOnce() + Send>>,
}

impl From<Payload> for PreparedRun {
    fn from(payload: Payload) -> PreparedRun {
        PreparedRun {
            payload,
            on_commit: None,
        }
    }
}

impl fmt::Debug for PreparedRun {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("PreparedRun").finish_non_exhaustive()
    }
}

/// The reason that an attempt did not enqueue its message.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum RunError {
    /// Another attempt would fail in the same way, as after a denial.
    Permanent(Failure),
    /// The attempt is repeated within the limits of the retry policy.
    Temporary(Failure),
    /// The cluster is unavailable or overloaded. This does not count as an attempt.
    Postponed(String),
}

impl RunError {
    pub fn permanent(code: &str, message: impl ToString) -> RunError {
        RunError::Permanent(failure(code, message))
    }
}

fn failure(code: &str, message: impl ToString) -> Failure {
    /// A message can quote the input, and is stored with the schedule.
    const CHARACTERS_MAX: usize = 1_000;
    Failure {
        code: code.to_owned(),
        message: message.to_string().chars().take(CHARACTERS_MAX).collect(),
    }
}

impl From<ServiceError> for RunError {
    fn from(error: ServiceError) -> RunError {
        let temporary = |code| RunError::Temporary(failure(code, &error));
        match &error {
            ServiceError::Throttled | ServiceError::Unavailable { .. } => {
                RunError::Postponed(error.to_string())
            }
            ServiceError::QueueDoesNotExist => RunError::permanent("QueueDoesNotExist", error),
            ServiceError::Unsupported { .. } => RunError::permanent("InvalidParameterValue", error),
            ServiceError::QueueFull { .. } => temporary("QueueFull"),
            ServiceError::DiskFull { .. } => temporary("DiskFull"),
            ServiceError::Quota(_) => temporary("QuotaExceeded"),
            ServiceError::KeyDenied { .. } => temporary("KeyDenied"),
            ServiceError::KeyUnavailable { .. } => temporary("KeyUnavailable"),
            _ => temporary("InternalError"),
        }
    }
}
