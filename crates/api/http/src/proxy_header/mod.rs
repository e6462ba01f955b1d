//! Support for the PROXY protocol. A load balancer uses this protocol to send the original client's
//! address at the start of a connection.
//!
//! The protocol is specified in `doc/proxy-protocol.txt` in the HAProxy distribution.

mod binary;
mod receive;
#[cfg(test)]
mod tests;
mod text;

use std::io;
use std::net::IpAddr;
use std::sync::Arc;

pub(crate) use self::receive::receive;

/// Maximum size of a header, including any optional fields.
const BYTES_MAX: usize = 4096;

/// A parsed PROXY protocol header.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum ProxyHeader {
    /// The load balancer opened the connection on its own behalf, for example for a health check.
    Local,
    /// The load balancer could not identify the client.
    Unknown,
    Client(Client),
}

/// The original client of a proxied connection.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Client {
    pub(crate) address: IpAddr,
    /// The ID of the endpoint through which the client connected.
    pub(crate) endpoint: Option<Arc<str>>,
    /// Whether the client's connection to the load balancer is encrypted.
    pub(crate) is_encrypted: bool,
}

/// An error that occurred while receiving a PROXY protocol header.
#[derive(Debug, thiserror::Error)]
pub(crate) enum ProxyHeaderError {
    #[error("only trusted proxies may connect to this listener")]
    Untrusted,
    #[error("the connection does not begin with a PROXY header")]
    Missing,
    #[error("the PROXY header is too long")]
    TooLong,
    #[error("the PROXY header is malformed")]
    Malformed,
    #[error("timed out waiting for the PROXY header")]
    TimedOut,
    #[error("the connection was closed before the PROXY header was complete")]
    Closed(#[from] io::Error),
}

/// Parses the header at the start of `bytes`. Returns the header and its length, or `None` if more
/// bytes are needed.
pub(crate) fn read(bytes: &[u8]) -> Result<Option<(ProxyHeader, usize)>, ProxyHeaderError> {
    let may_begin_with = |start: &[u8]| bytes.iter().zip(start).all(|(byte, other)| byte == other);
    if may_begin_with(binary::SIGNATURE) {
        binary::read(bytes)
    } else if may_begin_with(text::SIGNATURE) {
        text::read(bytes)
    } else {
        Err(ProxyHeaderError::Missing)
    }
}
