//! Types for `GET /queues/{account}/{name}/messages`, which reads messages without receiving them.

use std::collections::BTreeMap;
use std::ops::RangeInclusive;

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::causes::Cause;

/// Valid values of the `limit` parameter.
pub const LIMIT: RangeInclusive<usize> = 1..=1000;
/// Default value of the `limit` parameter.
pub const LIMIT_DEFAULT: usize = 10;
/// Valid values of the `time_limit_ms` parameter. The default is the highest value.
pub const TIME_LIMIT_MS: RangeInclusive<u64> = 50..=2000;

/// The response to `GET /queues/{account}/{name}/messages`.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct MessagesPage {
    /// The matching messages. Field names are the same as in a `ReceiveMessage` response.
    pub messages: Vec<Message>,
    /// The value to pass as `token` to fetch the next page. It can be set even if this page is
    /// empty. Null on the last page.
    pub next_token: Option<String>,
    /// The number of messages scanned, including those that did not match the state or the filters.
    pub scanned: usize,
    /// Messages that are damaged or could not be decrypted. The node cannot tell whether these messages match the
    /// filters. Omitted if empty.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub unreadable: Vec<UndecryptableMessage>,
}

/// A stored message that is damaged or could not be decrypted.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct UndecryptableMessage {
    /// The message ID. Null if the message is so corrupt that its ID cannot be read.
    pub message_id: Option<String>,
    /// The reason that the message cannot be read.
    pub reason: String,
    /// The position by which the message can be selected for an action. Null if it is unknown.
    pub position: Option<String>,
}

/// A message, with the same field names as in a `ReceiveMessage` response.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "PascalCase")]
pub struct Message {
    /// The message ID.
    pub message_id: String,
    /// The message body. Omitted if the body is not valid UTF-8.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub body: Option<String>,
    /// The base64-encoded message body. Present only if the body is not valid UTF-8.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub body_base64: Option<String>,
    /// The MD5 digest of the body, in hexadecimal.
    #[serde(rename = "MD5OfBody")]
    pub md5_of_body: String,
    /// The system attributes, such as `SentTimestamp`, keyed by name.
    pub attributes: BTreeMap<String, String>,
    /// The message attributes, keyed by name. Omitted if the message has none.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub message_attributes: BTreeMap<String, MessageAttribute>,
    /// The time at which a delayed or in-flight message becomes visible, in milliseconds since the
    /// Unix epoch. Omitted for a visible message.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub visible_at: Option<u64>,
    /// The number of the partition that stores the message.
    pub partition: u16,
    /// The state of the message.
    pub state: MessageState,
    /// An opaque value that identifies the message in a request to delete, release or redrive it.
    /// It never refers to any other message.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub position: Option<String>,
    /// The reason that the message became a dead letter. Omitted if none was recorded.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub cause: Option<Cause>,
}

/// The state of a stored message.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub enum MessageState {
    /// The message can be received.
    Visible,
    /// The message has been received, and its visibility timeout has not expired.
    InFlight,
    /// The message is hidden until its delay or its retry delay has elapsed.
    Delayed,
}

/// The type and value of a message attribute.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "PascalCase")]
pub struct MessageAttribute {
    /// The data type, such as `String`.
    pub data_type: String,
    /// The value of a string or number attribute.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub string_value: Option<String>,
    /// The base64-encoded value of a binary attribute.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub binary_value: Option<String>,
}
