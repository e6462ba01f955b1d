//! Types that describe the problems of queues, subscriptions and schedule groups.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
pub use squorum_status::{Problem, ProblemSeverity};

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
