//! Classifies the errors returned by `accept`.

use std::io::{Error, ErrorKind};

/// Returns `true` if the error affects only the connection that was being accepted.
///
/// On Linux, `accept` fails if a network error is already pending on the new socket. In that case,
/// the listener can accept the next connection immediately. Any other kind of error means that the
/// process has run out of file descriptors or memory.
pub fn is_connection_error(error: &Error) -> bool {
    matches!(
        error.kind(),
        ErrorKind::ConnectionAborted
            | ErrorKind::ConnectionReset
            | ErrorKind::ConnectionRefused
            | ErrorKind::HostUnreachable
            | ErrorKind::NetworkUnreachable
            | ErrorKind::NetworkDown
            | ErrorKind::TimedOut
            | ErrorKind::Interrupted
    )
}
