//! The PROXY protocol: what a load balancer sends ahead of a client's own bytes, to say whose they are.
//! Its specification is `doc/proxy-protocol.txt` of HAProxy.

mod binary;
mod receive;
#[cfg(test)]
mod tests;
mod text;

use std::io;
use std::net::IpAddr;
use std::sync::Arc;

pub(crate) use self::receive::receive;

/// The longest header that is taken, whatever it holds beside addresses.
const BYTES_MAX: usize = 4096;

/// What a header says about its connection.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum ProxyHeader {
    /// The load balancer speaks for itself, for example to see whether this side lives.
    Local,
    /// The load balancer does not know whose connection it is.
    Unknown,
    Client(Client),
}

/// Whose connection it is.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Client {
    pub(crate) address: IpAddr,
    /// The id of the endpoint that the client came through.
    pub(crate) endpoint: Option<Arc<str>>,
    /// Whether the client's connection to the load balancer is encrypted.
    pub(crate) is_encrypted: bool,
}

/// Why there is no header to go by.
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
    #[error("the PROXY header did not arrive in time")]
    Late,
    #[error("the connection ended within the PROXY header")]
    Ended(#[from] io::Error),
}

/// The header that `bytes` begin with and its length; `None` while some of it is missing.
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
