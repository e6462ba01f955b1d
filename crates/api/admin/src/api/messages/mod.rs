//! Looks at messages without receiving them: what `GET /queues/…/messages` answers and `squorum queue
//! peek` shows.

mod filter;
mod shown;
mod token;

use serde::{Deserialize, Serialize};

pub use self::filter::Filter;
pub use self::shown::ShownMessage;
pub use self::token::Token;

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
