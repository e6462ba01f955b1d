use std::fmt::Display;

use thiserror::Error;

/// An error repeats so much of what the client sent, at most.
const CHARACTERS_MAX: usize = 1_024;

/// Why a policy is refused, in AWS's words.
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
