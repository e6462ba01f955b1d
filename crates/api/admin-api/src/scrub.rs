//! Types for the routes under `/scrub`.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
pub use squorum_status::ScrubStatus;

/// The body of `POST /scrub`.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case", tag = "step")]
pub enum ScrubStep {
    /// Starts a pass on every member.
    Start,
}

/// The response to `POST /scrub`.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct ScrubStarted {
    /// The number of the request. A member has served it once its `completed_pass` is at least this
    /// high.
    pub pass: u64,
}

/// The response to `GET /scrub`.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct ScrubOverview {
    /// The members, sorted by ID.
    pub nodes: Vec<NodeScrub>,
    /// The messages for which no intact copy has been found, sorted by queue and send time.
    pub damaged_messages: Vec<DamagedMessage>,
    /// Whether there are more such messages. Each member lists at most 1,000.
    pub is_partial: bool,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct NodeScrub {
    /// The node ID.
    pub id: String,
    /// The name of the node, or its ID if it has no unique name.
    pub name: String,
    /// The state of the node's scrubber. Null if the node did not respond.
    pub scrub: Option<ScrubStatus>,
}

/// A message whose body is damaged.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct DamagedMessage {
    /// The ARN of the message's queue.
    pub queue_arn: String,
    /// The message ID.
    pub message_id: String,
    /// The message group ID, if the message has one.
    pub group_id: Option<String>,
    /// The time at which the message was sent, in milliseconds since the Unix epoch.
    pub sent_at_ms: u64,
    /// Whether the message has left that queue, and has not reached its next queue yet.
    pub is_in_transfer: bool,
    /// Whether every replica has confirmed that its copy is damaged.
    pub is_lost: bool,
}
