//! Queue names.

use std::fmt;

use crate::MessageId;
use crate::limits::QUEUE_NAME_BYTES_MAX;

/// A valid queue name, which consists of 1 to 80 letters, digits, hyphens and underscores. The name
/// of a FIFO queue ends in `.fifo`, and the suffix counts towards the limit.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct QueueName(String);

#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
#[error("can only include alphanumeric characters, hyphens, or underscores, 1 to 80 in length")]
pub struct QueueNameError;

impl QueueName {
    pub const FIFO_SUFFIX: &'static str = ".fifo";

    /// The first character of the name of an internal queue. It is not valid in the names that
    /// clients use, and it sorts after every character that is.
    pub const INTERNAL_PREFIX: char = '~';

    pub fn parse(text: &str) -> Result<QueueName, QueueNameError> {
        let stem = text.strip_suffix(Self::FIFO_SUFFIX).unwrap_or(text);
        let allowed = |byte: u8| byte.is_ascii_alphanumeric() || byte == b'-' || byte == b'_';
        let valid =
            !stem.is_empty() && text.len() <= QUEUE_NAME_BYTES_MAX && stem.bytes().all(allowed);
        if valid {
            Ok(QueueName(text.to_owned()))
        } else {
            Err(QueueNameError)
        }
    }

    /// Parses a name from the log or the state store. Unlike [`parse`](Self::parse), this also
    /// accepts the name of an internal queue.
    pub fn parse_stored(text: &str) -> Result<QueueName, QueueNameError> {
        QueueName::parse(text.strip_prefix(Self::INTERNAL_PREFIX).unwrap_or(text))?;
        Ok(QueueName(text.to_owned()))
    }

    /// Returns the name of the internal queue with the given UUID.
    pub fn internal(id: [u8; 16]) -> QueueName {
        QueueName(format!("{}{}", Self::INTERNAL_PREFIX, MessageId(id)))
    }

    /// Returns `true` if the cluster created this queue for its own use. Clients can neither list
    /// such a queue nor refer to it.
    pub fn is_internal(&self) -> bool {
        self.0.starts_with(Self::INTERNAL_PREFIX)
    }

    pub fn is_fifo(&self) -> bool {
        self.0.ends_with(Self::FIFO_SUFFIX)
    }

    pub fn as_str(&self) -> &str {
        &self.0
    }
}

impl fmt::Display for QueueName {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.0)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn accepts_the_same_names_as_aws() {
        for name in ["a", "A-b_9", "orders.fifo", &"x".repeat(80)] {
            assert!(QueueName::parse(name).is_ok(), "{name}");
        }
        for name in [
            "",
            ".fifo",
            "a.b",
            "a b",
            "ä",
            "orders.FIFO",
            &"x".repeat(81),
        ] {
            assert!(QueueName::parse(name).is_err(), "{name}");
        }
    }

    #[test]
    fn internal_names_are_stored_but_never_accepted_from_clients() {
        let name = QueueName::internal([7; 16]);
        assert!(name.is_internal());
        assert_eq!(QueueName::parse(name.as_str()), Err(QueueNameError));
        assert_eq!(QueueName::parse_stored(name.as_str()), Ok(name));
    }
}
