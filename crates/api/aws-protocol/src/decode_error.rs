use thiserror::Error;

/// Maximum number of bytes of client input to quote in an error message.
const ECHO_BYTES_MAX: usize = 1024;

/// An error that occurred while decoding a request.
#[derive(Clone, Debug, PartialEq, Eq, Error)]
pub enum DecodeError {
    #[error("{0}")]
    Malformed(String),
    /// The request contains an unpaired surrogate, which is not a valid character.
    #[error("the request contains invalid characters")]
    InvalidCharacters,
}

/// Copies a client-supplied value for use in an error message, truncating it if it is very long.
pub fn echo(value: &str) -> String {
    truncate(value).to_owned()
}

/// Truncates a value to at most 1 KiB.
///
/// This is used on unvalidated input before it is matched against policies or written to the audit
/// log. Valid names and tags are never longer than 1 KiB, so they are not affected.
pub fn truncate(value: &str) -> &str {
    &value[..value.floor_char_boundary(ECHO_BYTES_MAX)]
}
