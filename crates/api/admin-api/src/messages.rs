//! Looks at messages without receiving them: what `GET /queues/…/messages` answers and `squorum queue
//! peek` shows.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};

/// Messages of one answer.
pub const LIMIT: std::ops::RangeInclusive<usize> = 1..=1000;
pub const LIMIT_DEFAULT: usize = 10;

/// What a look answers.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct MessagesPage {
    pub messages: Vec<ShownMessage>,
    /// Asks for the next page, even if this one is empty; `None` after the last message.
    pub next_token: Option<String>,
    /// Messages that were looked at, whatever their state and the filter.
    pub looked_at: usize,
    /// Messages that cannot be decrypted, and to which the filter could not be applied.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub unreadable: Vec<ShownUnreadable>,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct ShownUnreadable {
    /// Null if the message is too damaged to tell.
    pub message_id: Option<String>,
    pub reason: String,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "PascalCase")]
pub struct ShownMessage {
    pub message_id: String,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub body: Option<String>,
    /// In place of a body that is no text.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub body_base64: Option<String>,
    #[serde(rename = "MD5OfBody")]
    pub md5_of_body: String,
    pub attributes: BTreeMap<String, String>,
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub message_attributes: BTreeMap<String, ShownAttribute>,
    /// Milliseconds since the Unix epoch: when the message becomes visible by itself, if it is not.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub visible_at: Option<u64>,
    pub partition: u16,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "PascalCase")]
pub struct ShownAttribute {
    pub data_type: String,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub string_value: Option<String>,
    /// In base64.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub binary_value: Option<String>,
}
