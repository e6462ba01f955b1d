//! Classifies the errors returned by `accept`.

use std::io::{Error, ErrorKind};

/// Returns `true` if the error affects only the connection that was being accepted.
///
/// On Linux, if a new socket already has a network error, `accept` returns that error. The listener
/// can then accept the next connection immediately. Any other error means that the process has run
/// out of file descriptors or memory.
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
