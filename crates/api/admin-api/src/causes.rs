//! Types that describe why messages became dead letters.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

/// The response to `GET /queues/{account}/{name}/causes`.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct CausesPage {
    /// The causes of the messages that were scanned for this page, most common first. A cause can
    /// appear on several pages, so add up the groups that have the same `id`.
    pub causes: Vec<CauseGroup>,
    /// The number of messages scanned.
    pub scanned: usize,
    /// The number of scanned messages that are damaged or could not be decrypted. They belong to no
    /// group.
    pub unreadable: usize,
    /// The value to pass as `token` to fetch the next page. Null on the last page.
    pub next_token: Option<String>,
}

/// The dead letters that have the same source and a similar cause.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct CauseGroup {
    /// Identifies the group. Pass it as the `cause` parameter of a peek to select its messages.
    pub id: String,
    /// The way in which the last delivery ended.
    pub kind: CauseKind,
    /// The error that the messages have in common, without stack frames and with `<*>` in place of
    /// data. Like `text`, it must be escaped.
    #[serde(default)]
    pub pattern: String,
    /// The error of the most recent message. Empty if no error was reported. The text comes from a
    /// consumer or an endpoint, so escape it before displaying it.
    pub text: String,
    /// The ARN of the queue or subscription to which a redrive returns the messages. Null if the
    /// messages were sent to this queue directly, or if their subscription has been deleted.
    pub source: Option<String>,
    /// The number of messages.
    pub count: u64,
    /// The time of the earliest failure, in milliseconds since the Unix epoch. Null if the kind is
    /// `unknown`.
    pub first_at_ms: Option<u64>,
    /// The time of the most recent failure. Null if the kind is `unknown`.
    pub last_at_ms: Option<u64>,
}

/// The cause of one dead letter.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "PascalCase")]
pub struct Cause {
    /// The ID of the group to which the message belongs.
    pub id: String,
    /// The way in which the last delivery ended.
    pub kind: CauseKind,
    /// The pattern of that group.
    #[serde(default)]
    pub pattern: String,
    /// The error, up to 1 KiB long. Empty if no error was reported. The text comes from a consumer
    /// or an endpoint, so escape it before displaying it.
    pub text: String,
    /// The time of the failure, in milliseconds since the Unix epoch.
    pub failed_at: u64,
}

/// The way in which the last delivery of a dead letter ended.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub enum CauseKind {
    /// The consumer did not delete the message before its visibility timeout expired.
    TimedOut,
    /// The consumer made the message visible again, or an operator released it.
    Returned,
    /// A function, an endpoint or a consumer reported an error.
    Error,
    /// The subscriber refused the notification, so it was not retried.
    Rejected,
    /// No cause was recorded. The message was sent to this queue directly, or an earlier release
    /// moved it there.
    Unknown,
}

impl CauseKind {
    /// Returns a short description for use in a table.
    pub fn text(self) -> &'static str {
        match self {
            CauseKind::TimedOut => "timed out",
            CauseKind::Returned => "returned",
            CauseKind::Error => "error",
            CauseKind::Rejected => "rejected",
            CauseKind::Unknown => "unknown",
        }
    }
}
