//! Types that describe the problems of queues, subscriptions and schedule groups.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

/// The response to `GET /problems`.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct ProblemList {
    /// The first `limit` problems, most serious first.
    pub problems: Vec<ResourceProblem>,
    /// The total number of problems, including any that are not listed.
    pub problem_count: usize,
    /// The reason that the node cannot confirm this response, which may then be out of date.
    /// Omitted if the response is current.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub stale: Option<String>,
}

/// A problem and the resource that has it.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct ResourceProblem {
    /// The ARN of the queue, the subscription or the schedule group.
    pub resource: String,
    /// The ARN of the resource's dead-letter queue, whose problems usually have the same cause.
    /// Omitted if it has none.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub dead_letter_queue: Option<String>,
    #[serde(flatten)]
    pub diagnosis: Diagnosis,
}

/// A problem with its cause, its start time and the next step.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct Diagnosis {
    /// The kind of problem. Later versions may add values.
    pub problem: Problem,
    /// The same value as `problem`.
    pub kind: String,
    /// A short name for the kind of problem, such as `poison message`.
    pub title: String,
    /// The urgency of the problem.
    pub severity: ProblemSeverity,
    /// An explanation of what is wrong.
    pub cause: String,
    /// The time at which the problem began, in milliseconds since the Unix epoch.
    pub since_ms: u64,
    /// Advice on what to do.
    pub next_step: String,
    /// A shell command that helps with the next step, if there is one.
    pub command: Option<String>,
    /// The ID of the message that causes the problem, if there is one.
    pub message_id: Option<String>,
    /// The ID of the affected FIFO message group, if there is one.
    pub group_id: Option<String>,
    /// The number of notifications that the subscription has recently dropped, or of runs that the
    /// schedule group has recently dropped or skipped, if there are any. Problems that have this
    /// field are listed first.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub dropped: Option<u64>,
}

/// The urgency of a problem.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub enum ProblemSeverity {
    /// Messages are being lost, or cannot be delivered until someone intervenes.
    Critical,
    /// The problem may resolve itself, or may be intentional.
    Warning,
}

/// A kind of problem. The variants are ordered from most to least serious.
#[derive(
    Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize, JsonSchema,
)]
#[serde(rename_all = "kebab-case")]
pub enum Problem {
    /// The redrive policy names a queue that does not exist.
    DeadLetterQueueMissing,
    /// The queue's dead-letter queue leads back to the queue itself.
    DeadLetterLoop,
    /// The dead-letter queue does not allow this queue as a source.
    DeadLetterQueueDenied,
    /// The function of an event source mapping keeps failing or cannot be called.
    FailingFunction,
    /// A subscription cannot deliver messages, or has recently dropped some.
    FailingSubscription,
    /// The runs of a schedule group keep failing.
    FailingSchedules,
    /// No schedule in a group is running, because its runner is waiting.
    WaitingSchedules,
    /// A schedule group has recently dropped or skipped runs.
    LostRuns,
    /// Messages in a FIFO group are waiting behind one that keeps failing or is overdue.
    BlockedGroup,
    /// A message has been received at least 10 times, and no dead-letter queue will take it.
    PoisonMessage,
    /// A message has been in flight for a minute, and no message was deleted in that time.
    HungConsumer,
    /// Messages have expired in the last hour, or are in the last fifth of their retention period.
    ExpiringMessages,
    /// A pause or a retry delay lasts so long that messages will expire.
    ExpiryRisk,
    /// The queue is paused, or its messages are waiting for a paused mapping.
    Paused,
    /// The queue has reached its `max-messages`, so sends are throttled.
    QueueFull,
    /// A move task of the queue cannot make progress.
    StalledRedrive,
    /// Messages have been waiting for at least a minute, no consumer has polled in that time, and
    /// no message is in flight.
    NoConsumer,
    /// Messages have been waiting for at least a minute even though consumers are active.
    Backlog,
    /// Messages are waiting because of `max-rate` or `max-in-flight`.
    Limited,
    /// Messages were moved to the dead-letter queue in the last hour.
    DeadLetters,
    /// The queue is a dead-letter queue and contains visible messages.
    HoldsDeadLetters,
    /// The queue has control tags that have no effect.
    InactiveControls,
}

impl Problem {
    /// Returns the name used in JSON and in metrics.
    pub fn name(self) -> String {
        self.text().replace(' ', "-")
    }

    /// Returns a short description for use in a table.
    pub fn text(self) -> &'static str {
        match self {
            Problem::DeadLetterQueueMissing => "dead-letter queue missing",
            Problem::DeadLetterLoop => "dead-letter loop",
            Problem::DeadLetterQueueDenied => "dead-letter queue denied",
            Problem::FailingFunction => "failing function",
            Problem::FailingSubscription => "failing subscription",
            Problem::FailingSchedules => "failing schedules",
            Problem::WaitingSchedules => "waiting schedules",
            Problem::LostRuns => "lost runs",
            Problem::BlockedGroup => "blocked group",
            Problem::PoisonMessage => "poison message",
            Problem::HungConsumer => "hung consumer",
            Problem::ExpiringMessages => "expiring messages",
            Problem::ExpiryRisk => "expiry risk",
            Problem::Paused => "paused",
            Problem::QueueFull => "queue full",
            Problem::StalledRedrive => "stalled redrive",
            Problem::NoConsumer => "no consumer",
            Problem::Backlog => "backlog",
            Problem::Limited => "limited",
            Problem::DeadLetters => "dead letters",
            Problem::HoldsDeadLetters => "holds dead letters",
            Problem::InactiveControls => "inactive controls",
        }
    }

    pub fn severity(self) -> ProblemSeverity {
        match self {
            Problem::WaitingSchedules | Problem::HungConsumer => ProblemSeverity::Warning,
            _ if self <= Problem::ExpiringMessages => ProblemSeverity::Critical,
            _ => ProblemSeverity::Warning,
        }
    }
}
