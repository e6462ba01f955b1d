//! Encodings of the data that this crate persists.
//!
//! An existing encoding must never change. Add a new version or tag instead.
//!
//! A log entry starts with a tag byte (see [`entry`]). Every other value consists of a version byte
//! followed by a protobuf message (see [`message`]).

mod applied;
pub(crate) mod entry;
pub(crate) mod message;
mod versioned;

#[cfg(test)]
mod tests;

use thiserror::Error;

pub(crate) use self::applied::AppliedState;
pub(crate) use self::versioned::{decode_applied, decode_vote, encode_applied, encode_vote};

/// Error returned when data cannot be decoded, either because it is corrupt or because a newer
/// version wrote it.
#[derive(Debug, Clone, PartialEq, Eq, Error)]
pub enum CodecError {
    #[error("{what} is empty")]
    Empty { what: &'static str },
    #[error("{what} has unsupported version {version}")]
    Version { what: &'static str, version: u8 },
    #[error("could not decode {what}: {reason}")]
    Malformed { what: &'static str, reason: String },
}
