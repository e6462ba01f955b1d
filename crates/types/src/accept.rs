//! Classifies the errors returned by `accept`.

use std::io::{Error, ErrorKind};

/// Returns `true` if the error affects only the connection that was being accepted.
///
/// Linux reports a pending network error on a new socket through `accept`. After such an error the
/// listener can accept the next connection immediately. Any other error means that file descriptors
/// or memory are exhausted.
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
