//! Version 1: a line of text.

use std::net::{IpAddr, Ipv4Addr, Ipv6Addr};

use super::{Client, ProxyHeader, ProxyHeaderError};

pub(super) const SIGNATURE: &[u8] = b"PROXY ";
/// The longest line that the specification allows, with its end.
const LINE_BYTES_MAX: usize = 107;

pub(super) fn read(bytes: &[u8]) -> Result<Option<(ProxyHeader, usize)>, ProxyHeaderError> {
    let mut line = bytes.iter().take(LINE_BYTES_MAX);
    let Some(end) = line.position(|byte| *byte == b'\n') else {
        return match bytes.len() < LINE_BYTES_MAX {
            true => Ok(None),
            false => Err(ProxyHeaderError::TooLong),
        };
    };
    let header = str::from_utf8(&bytes[..end]).ok().and_then(header);
    let header = header.ok_or(ProxyHeaderError::Malformed)?;
    Ok(Some((header, end + 1)))
}

fn header(line: &str) -> Option<ProxyHeader> {
    let mut words = line.strip_suffix('\r')?.split(' ').skip(1);
    let is_ipv4 = match words.next()? {
        "TCP4" => true,
        "TCP6" => false,
        // Whatever follows means nothing.
        "UNKNOWN" => return Some(ProxyHeader::Unknown),
        _ => return None,
    };
    let mut address = || -> Option<IpAddr> {
        let word = words.next()?;
        match is_ipv4 {
            true => word.parse::<Ipv4Addr>().ok().map(IpAddr::from),
            false => word.parse::<Ipv6Addr>().ok().map(IpAddr::from),
        }
    };
    let (source, _destination) = (address()?, address()?);
    for _port in 0..2 {
        words.next()?.parse::<u16>().ok()?;
    }
    let client = Client {
        address: source.to_canonical(),
        endpoint: None,
        is_encrypted: false,
    };
    words
        .next()
        .is_none()
        .then_some(ProxyHeader::Client(client))
}
