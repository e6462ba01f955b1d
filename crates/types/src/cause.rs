//! The reason that a message became a dead letter.

use crate::Timestamp;

/// The header in which a consumer reports an error along with a change of visibility. Its value is
/// percent-encoded UTF-8.
pub const ERROR_HEADER: &str = "squorum-error";
/// Maximum length of the text of a cause, in bytes.
pub const TEXT_BYTES_MAX: usize = 1024;

/// The way in which a delivery ended.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum CauseKind {
    TimedOut,
    Returned,
    Error,
    /// The subscriber refused the notification, so it was not retried.
    Rejected,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Cause {
    pub kind: CauseKind,
    pub at: Timestamp,
    /// The reported error. It can quote the message, so it must never be logged.
    pub text: String,
}

/// Returns the part of `text` that a cause can hold. This is its start, except in a Python traceback,
/// which ends with the exception and therefore loses its outermost frames.
pub fn truncate(mut text: &str) -> &str {
    while text.len() > TEXT_BYTES_MAX
        && let Some(frame) = text.find("\n  File \"")
    {
        text = &text[frame + 1..];
    }
    &text[..text.floor_char_boundary(TEXT_BYTES_MAX)]
}
