//! Parses version 1 of the PROXY protocol, which consists of a single line of text.

use std::net::IpAddr;

use ppp::v1::{Addresses, Header};

use super::{Client, ProxyHeader, ProxyHeaderError};

pub(super) const SIGNATURE: &[u8] = b"PROXY ";
/// Maximum line length that the specification allows, including the final CRLF.
const LINE_BYTES_MAX: usize = 107;

pub(super) fn read(bytes: &[u8]) -> Result<Option<(ProxyHeader, usize)>, ProxyHeaderError> {
    let mut line = bytes.iter().take(LINE_BYTES_MAX);
    let Some(end) = line.position(|byte| *byte == b'\n') else {
        return match bytes.len() < LINE_BYTES_MAX {
            true => Ok(None),
            false => Err(ProxyHeaderError::TooLong),
        };
    };
    let header = str::from_utf8(&bytes[..=end]).ok().and_then(header);
    let header = header.ok_or(ProxyHeaderError::Malformed)?;
    Ok(Some((header, end + 1)))
}

fn header(line: &str) -> Option<ProxyHeader> {
    // Handle `UNKNOWN` ourselves. The specification allows any text to follow it, but the `ppp`
    // crate only accepts a few words.
    if line.starts_with("PROXY UNKNOWN ") && line.ends_with("\r\n") {
        return Some(ProxyHeader::Unknown);
    }
    // Pass bytes, because `ppp` panics on a string in which a multibyte character follows the
    // carriage return.
    let parsed = Header::try_from(line.as_bytes()).ok()?;
    if parsed.header.len() != line.len() {
        return None;
    }
    let source = match parsed.addresses {
        Addresses::Tcp4(addresses) => IpAddr::from(addresses.source_address),
        Addresses::Tcp6(addresses) => IpAddr::from(addresses.source_address),
        Addresses::Unknown => return Some(ProxyHeader::Unknown),
    };
    Some(ProxyHeader::Client(Client {
        address: source.to_canonical(),
        endpoint: None,
        is_encrypted: false,
    }))
}
