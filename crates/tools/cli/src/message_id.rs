//! A message ID as a user writes it.

use std::fmt;
use std::str::FromStr;

use thiserror::Error;

const FORM: &str = "xxxxxxxx-xxxx-xxxx-xxxx-xxxxxxxxxxxx";
/// The length of the short form that the console shows.
pub(crate) const CHARACTERS_MIN: usize = 8;

/// A message ID, or the start of one.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct IdPrefix(String);

#[derive(Debug, Error)]
#[error(
    "{0:?} is not a message ID or its first eight characters; `squorum queue peek` shows the IDs of \
     a queue's messages"
)]
pub(crate) struct IdError(pub(crate) String);

impl IdPrefix {
    /// Returns the ID if it is complete.
    pub(crate) fn complete(&self) -> Option<&str> {
        (self.0.len() == FORM.len()).then_some(&self.0)
    }

    pub(crate) fn matches(&self, id: &str) -> bool {
        id.starts_with(&self.0)
    }
}

impl FromStr for IdPrefix {
    type Err = IdError;

    fn from_str(text: &str) -> Result<IdPrefix, IdError> {
        let fits = |(byte, expected): (u8, u8)| match expected {
            b'x' => byte.is_ascii_hexdigit(),
            _ => byte == expected,
        };
        let has_length = (CHARACTERS_MIN..=FORM.len()).contains(&text.len());
        match has_length && text.bytes().zip(FORM.bytes()).all(fits) {
            true => Ok(IdPrefix(text.to_ascii_lowercase())),
            false => Err(IdError(text.to_owned())),
        }
    }
}

impl fmt::Display for IdPrefix {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.0)
    }
}
