//! Types for `GET /queues/{account}/{name}/groups`, which lists the message groups of a FIFO queue.

use std::ops::RangeInclusive;

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

/// Valid values of the `limit` parameter.
pub const LIMIT: RangeInclusive<usize> = 1..=1000;
/// Default value of the `limit` parameter.
pub const LIMIT_DEFAULT: usize = 100;

/// The response to `GET /queues/{account}/{name}/groups`.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct GroupsPage {
    /// The message groups that contain at least one message.
    pub groups: Vec<MessageGroup>,
    /// The value to pass as `token` to fetch the next page. It can be set even if this page is
    /// empty. Null on the last page.
    pub next_token: Option<String>,
}

/// A message group of a FIFO queue.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct MessageGroup {
    /// The message group ID.
    pub group_id: String,
    /// The number of messages in the group, in any state.
    pub messages: u64,
    /// Whether the group's first message is in flight. No message of a locked group is delivered.
    pub is_locked: bool,
    /// The time at which the first message's visibility timeout expires, in milliseconds since the
    /// Unix epoch. Null unless the group is locked.
    pub locked_until_ms: Option<u64>,
    /// The ID of the group's first message. Null if the message is so corrupt that its ID cannot be
    /// read.
    pub head_message_id: Option<String>,
    /// The number of times that the first message has been received.
    pub head_receive_count: u64,
    /// The time at which the first message was sent, in milliseconds since the Unix epoch.
    pub head_sent_at_ms: u64,
}
