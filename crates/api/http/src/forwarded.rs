//! Parses the `X-Forwarded-For` and `X-Forwarded-Proto` headers.

use std::net::{IpAddr, SocketAddr};

use http::{HeaderMap, HeaderName};

use super::ingress::Ingress;

const FORWARDED_FOR: HeaderName = HeaderName::from_static("x-forwarded-for");
const FORWARDED_PROTO: HeaderName = HeaderName::from_static("x-forwarded-proto");

/// Returns the address of the client that sent a request through the trusted proxy at `proxy`.
///
/// Each proxy appends the address of its own peer to the `X-Forwarded-For` header. We read the
/// entries from right to left, and return the first address that is not a trusted proxy. If we
/// reach a missing or invalid entry, we return the address of the last trusted proxy instead.
pub(crate) fn client(headers: &HeaderMap, proxy: IpAddr, ingress: &Ingress) -> IpAddr {
    let values = headers.get_all(FORWARDED_FOR).iter().rev();
    let entries = values.flat_map(|value| value.as_bytes().rsplit(|byte| *byte == b','));
    let mut client = proxy;
    for entry in entries {
        let Some(address) = address(entry) else { break };
        client = address;
        if !ingress.trusts(address) {
            break;
        }
    }
    client
}

/// Returns whether the client used HTTPS, or `None` if there is no `X-Forwarded-Proto` header.
///
/// Some proxies append to this header instead of replacing it, so it may include a value that the
/// client forged. We therefore return `true` only if every value is `https`.
pub(crate) fn is_secure(headers: &HeaderMap) -> Option<bool> {
    let values = headers.get_all(FORWARDED_PROTO).iter();
    let mut schemes = values
        .flat_map(|value| value.as_bytes().split(|byte| *byte == b','))
        .peekable();
    schemes.peek()?;
    Some(schemes.all(|scheme| scheme.trim_ascii().eq_ignore_ascii_case(b"https")))
}

/// Parses an `X-Forwarded-For` entry. Some proxies include a port or enclose an IPv6 address in
/// brackets.
fn address(entry: &[u8]) -> Option<IpAddr> {
    let text = str::from_utf8(entry).ok()?.trim();
    let bracketed = text
        .strip_prefix('[')
        .and_then(|rest| rest.strip_suffix(']'));
    let address = bracketed.unwrap_or(text).parse::<IpAddr>();
    let address = address.or_else(|_| text.parse::<SocketAddr>().map(|socket| socket.ip()));
    Some(address.ok()?.to_canonical())
}
