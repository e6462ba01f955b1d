//! Types for `POST /queues/{account}/{name}/messages/delete`, `…/release` and `…/redrive`, which
//! act on selected messages.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

/// Maximum number of positions in one request.
pub const POSITIONS_MAX: usize = 100;

/// The messages to act on.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct MessageSelection {
    /// The `Position` of each message, as returned by a peek. A request takes 1 to 100 positions.
    pub positions: Vec<String>,
    /// Whether to delete or redrive messages that are in flight. Defaults to false.
    #[serde(default)]
    pub include_in_flight: bool,
    /// The ARN of the queue to which a redrive moves the messages. By default, each message returns
    /// to the queue or subscription from which it was dead-lettered.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub destination: Option<String>,
}

/// The response to an action on selected messages.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct MessageResults {
    /// One result for each position, in the order of the request.
    pub results: Vec<MessageResult>,
}

/// The result of an action for one message.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct MessageResult {
    /// The position from the request.
    pub position: String,
    /// The effect on the message.
    pub outcome: MessageOutcome,
    /// A sentence that explains the outcome. Null if the outcome is `done`.
    pub reason: Option<String>,
}

/// The effect of an action on one message.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub enum MessageOutcome {
    /// The message was deleted, released or redriven.
    Done,
    /// The message is no longer in the queue.
    NotFound,
    /// The message is in flight, and `include_in_flight` was not set.
    InFlight,
    /// The message cannot be released because it is not in flight.
    NotInFlight,
    /// The message cannot be redriven before the earlier messages of its FIFO group.
    NotFirstInGroup,
    /// The message was not dead-lettered from a queue or subscription that still exists, and the
    /// request has no `destination`.
    NoDestination,
    /// The caller may not send messages to the message's destination.
    Denied,
    /// The action was not performed, or its result is unknown. It is safe to repeat the request.
    Retry,
}
