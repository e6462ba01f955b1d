use http::header::{AUTHORIZATION, HOST};
use http::request::Parts;
use http::uri::Scheme;
use http::{HeaderValue, Uri};

use crate::canonical_request::canonical_request;
use crate::{
    ALGORITHM, AmzDate, Credentials, SigningKey, TERMINATOR, X_AMZ_DATE, X_AMZ_SECURITY_TOKEN,
    sha256_hex,
};

/// Headers that are never signed, because proxies and HTTP clients may change them in transit.
const NEVER_SIGNED: [&str; 9] = [
    "connection",
    "expect",
    "proxy-authorization",
    "te",
    "trailer",
    "transfer-encoding",
    "upgrade",
    "user-agent",
    "x-amzn-trace-id",
];

/// Signs a request by adding the SigV4 headers. Also adds a `Host` header if the request has none.
pub fn sign(
    request: &mut Parts,
    body: &[u8],
    credentials: &Credentials,
    region: &str,
    service: &str,
    now_ms: u64,
) {
    let signed_at = AmzDate {
        unix_seconds: now_ms / 1_000,
    };
    let time = signed_at.to_string();
    let day = &time[..8];
    let headers = &mut request.headers;
    // Remove the headers left by an earlier attempt to send this request.
    headers.remove(AUTHORIZATION);
    headers.remove(X_AMZ_SECURITY_TOKEN);
    headers.insert(X_AMZ_DATE, header_value(&time));
    if let Some(token) = &credentials.token {
        headers.insert(X_AMZ_SECURITY_TOKEN, header_value(token));
    }
    if !headers.contains_key(HOST)
        && let Some(host) = host(&request.uri)
    {
        headers.insert(HOST, header_value(&host));
    }
    let names = headers.keys().map(|name| name.as_str());
    let mut names: Vec<_> = names.filter(|name| !NEVER_SIGNED.contains(name)).collect();
    names.sort_unstable();
    let names = names.join(";");
    let text = canonical_request(request, &names, &sha256_hex(body));
    let text = text.expect("every signed header should be present in the request");
    let key = SigningKey::derive(&credentials.secret, day, region, service);
    let signature = key.sign(&text, signed_at, region, service);
    let signature: String = signature.into_iter().map(char::from).collect();
    let id = &credentials.access_key_id;
    let authorization = format!(
        "{ALGORITHM} Credential={id}/{day}/{region}/{service}/{TERMINATOR}, \
         SignedHeaders={names}, Signature={signature}"
    );
    request
        .headers
        .insert(AUTHORIZATION, header_value(&authorization));
}

/// Returns the value for the `Host` header. The scheme's default port is omitted, as HTTP clients
/// do.
fn host(uri: &Uri) -> Option<String> {
    let authority = uri.authority()?;
    let default_port = match uri.scheme() {
        Some(scheme) if *scheme == Scheme::HTTPS => 443,
        _ => 80,
    };
    Some(
        match authority.port_u16().filter(|port| *port != default_port) {
            Some(port) => format!("{}:{port}", authority.host()),
            None => authority.host().to_owned(),
        },
    )
}

/// Converts `text` to a header value, dropping control characters. Valid credentials never contain
/// such characters.
fn header_value(text: &str) -> HeaderValue {
    let bytes: Vec<u8> = text
        .bytes()
        .filter(|byte| *byte >= b' ' && *byte != 127)
        .collect();
    HeaderValue::from_bytes(&bytes)
        .expect("the value is valid because control characters were removed")
}
