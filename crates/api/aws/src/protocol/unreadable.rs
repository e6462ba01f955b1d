use thiserror::Error;

/// Longest part of a client's own value that an error repeats, in bytes.
const ECHO_BYTES_MAX: usize = 1024;

/// Why a request cannot be read.
#[derive(Clone, Debug, PartialEq, Eq, Error)]
pub(crate) enum Unreadable {
    #[error("{0}")]
    Malformed(String),
    /// Half of a surrogate pair, which is no character at all.
    #[error("the request has invalid characters")]
    InvalidCharacters,
}

/// A client's value as an error repeats it: whole unless it is very long.
pub(crate) fn echo(value: &str) -> String {
    start_of(value).to_owned()
}

/// Returns the first kibibyte of a value. Names and tags are never valid if they are longer, so policies
/// and the audit log need no more of one that has not been validated yet.
pub(crate) fn start_of(value: &str) -> &str {
    &value[..value.floor_char_boundary(ECHO_BYTES_MAX)]
}
