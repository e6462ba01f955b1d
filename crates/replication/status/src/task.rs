//! The state of a node's background tasks.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

/// A background task of the node that responded. A task that runs for each shard is listed once.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct TaskStatus {
    /// The name of the task. Names may change between versions.
    pub name: String,
    /// Whether the task is running.
    pub state: TaskState,
    /// The number of errors since the node started. A task tries again after an error, and some
    /// errors are normal during an election.
    pub errors: u64,
    /// The latest error, or null if there was none.
    pub last_error: Option<String>,
    /// The time since the latest error in milliseconds, or null if there was none.
    pub last_error_age_ms: Option<u64>,
}

/// The state of a background task.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub enum TaskState {
    /// The task is working, or is waiting for work.
    Running,
    /// The task has nothing left to do.
    Finished,
}
