use std::fmt::Display;

use thiserror::Error;

/// Error messages are truncated to this length, because they may quote the client's input.
const CHARACTERS_MAX: usize = 1_024;

/// Error returned for an invalid filter policy. The messages match those of AWS.
#[derive(Clone, Debug, PartialEq, Eq, Error)]
pub enum FilterError {
    #[error("FilterPolicy: {0}")]
    Invalid(String),
    #[error("Wildcard complexity too high: pattern exceeds maximum allowed wildcards")]
    WildcardsInPattern,
    #[error("Wildcard complexity too high")]
    WildcardsInPolicy,
}

pub(super) fn invalid<T>(reason: impl Display) -> Result<T, FilterError> {
    let reason = reason.to_string().chars().take(CHARACTERS_MAX).collect();
    Err(FilterError::Invalid(reason))
}
