//! What proxies write into the heads of requests about those who sent them.

use std::net::{IpAddr, SocketAddr};

use http::{HeaderMap, HeaderName};

use super::ingress::Ingress;

const FORWARDED_FOR: HeaderName = HeaderName::from_static("x-forwarded-for");
const FORWARDED_PROTO: HeaderName = HeaderName::from_static("x-forwarded-proto");

/// Who sent a request that came from `proxy`, which is trusted.
///
/// Each proxy appends whom it has the request from, so that the last entry is `proxy`'s, and the one before
/// it counts only if the last names a trusted proxy. Where one names nobody, the request is its own.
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

/// Whether the client's connection was encrypted, if a proxy says anything about it. Where several do, all must
/// say so: some append to what the client wrote itself.
pub(crate) fn is_secure(headers: &HeaderMap) -> Option<bool> {
    let values = headers.get_all(FORWARDED_PROTO).iter();
    let mut schemes = values
        .flat_map(|value| value.as_bytes().split(|byte| *byte == b','))
        .peekable();
    schemes.peek()?;
    Some(schemes.all(|scheme| scheme.trim_ascii().eq_ignore_ascii_case(b"https")))
}

/// Some proxies write a port as well, or an IPv6 address in brackets.
fn address(entry: &[u8]) -> Option<IpAddr> {
    let text = str::from_utf8(entry).ok()?.trim();
    let bracketed = text
        .strip_prefix('[')
        .and_then(|rest| rest.strip_suffix(']'));
    let address = bracketed.unwrap_or(text).parse::<IpAddr>();
    let address = address.or_else(|_| text.parse::<SocketAddr>().map(|socket| socket.ip()));
    Some(address.ok()?.to_canonical())
}
