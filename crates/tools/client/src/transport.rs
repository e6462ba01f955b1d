//! Sends one HTTP request with a single deadline for the whole exchange.
//!
//! The request runs on the calling thread. This keeps `squorum health` cheap, which matters because a
//! container runtime starts it every few seconds.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use bytes::Bytes;
use http::Request;
use parking_lot::Mutex;
use percent_encoding::{AsciiSet, NON_ALPHANUMERIC, utf8_percent_encode};
use squorum_admin_api::identity::{IDENTITY_HEADER, NodeIdentity};
use squorum_outbound::{ClientSettings, ExchangeError, HttpClient, Route};
use squorum_tls::{CertificateError, client_config};

use crate::credentials::endpoint_address;
use crate::{Address, RequestError, block_on_request};

/// The default request timeout.
///
/// This is longer than a node waits for a leader to be elected. That way the node times out first,
/// and the user sees its error message instead of a generic timeout.
pub const TIMEOUT: Duration = Duration::from_secs(15);

/// Maximum size of a response body. This allows for ten messages of the maximum size in which every
/// character is escaped.
pub(crate) const RESPONSE_BYTES_MAX: usize = 64 << 20;

/// The help section that lists the connection flags.
pub const CONNECTION_HEADING: &str = "Connection options";

/// The way in which a node's certificate is verified.
#[derive(Clone, Debug, Default)]
pub struct TlsArguments {
    /// The CA file, or `None` to use the system's CAs.
    pub ca: Option<PathBuf>,
}

/// A complete HTTP response from a node.
#[derive(Clone, Debug)]
pub struct NodeResponse {
    pub status: u16,
    pub body: Bytes,
    /// Whether the response has an AWS request ID. The SQS port sends one, and the admin port does
    /// not.
    pub has_request_id: bool,
    pub identity: Option<NodeIdentity>,
}

impl NodeResponse {
    /// Returns the body as text.
    pub fn text(&self) -> String {
        String::from_utf8_lossy(&self.body).into_owned()
    }
}

/// The connection pools of this process, by CA file.
static CLIENTS: Mutex<BTreeMap<Option<PathBuf>, HttpClient>> = Mutex::new(BTreeMap::new());
static IGNORES_PROXIES: AtomicBool = AtomicBool::new(false);

/// Makes this process connect directly, because it talks only to the peers of a node.
pub fn ignore_proxies() {
    IGNORES_PROXIES.store(true, Ordering::Relaxed);
}

/// Returns the client that trusts the CAs in the file `ca`, or else the system's.
pub(crate) fn shared_client(ca: Option<&Path>) -> Result<HttpClient, CertificateError> {
    let (mut clients, key) = (CLIENTS.lock(), ca.map(Path::to_owned));
    if let Some(client) = clients.get(&key) {
        return Ok(client.clone());
    }
    let mut settings = ClientSettings {
        tls: ca.map(|ca| client_config(Some(ca))).transpose()?,
        ..ClientSettings::default()
    };
    if IGNORES_PROXIES.load(Ordering::Relaxed) {
        settings.route = Route::Direct;
    }
    Ok(clients
        .entry(key)
        .or_insert(HttpClient::new(settings))
        .clone())
}

/// Sends an HTTP request to a node and returns the response. The timeout applies even if the node
/// or the DNS lookup hangs.
pub fn exchange(
    address: &Address,
    tls: &TlsArguments,
    mut request: Request<Bytes>,
    timeout: Duration,
) -> Result<NodeResponse, RequestError> {
    let ca = tls.ca.as_deref().filter(|_| address.is_encrypted);
    let client = shared_client(ca)
        .map_err(|error| RequestError::Certificate(address.clone(), Box::new(error)))?;
    *request.uri_mut() = address.locate(request.uri()).map_err(RequestError::other)?;
    let response = client.exchange(request, RESPONSE_BYTES_MAX);
    let result = block_on_request(async { tokio::time::timeout(timeout, response).await });
    if let Ok(Ok(Err(ExchangeError::Tls(_)))) = result {
        // The CA file may have been replaced, so read it again for the next request.
        CLIENTS.lock().clear();
    }
    let address = address.clone();
    match result {
        Ok(Ok(Ok(response))) => Ok(NodeResponse {
            status: response.status().as_u16(),
            has_request_id: response.headers().contains_key("x-amzn-requestid"),
            identity: (response.headers().get(IDENTITY_HEADER))
                .and_then(|value| serde_json::from_slice(value.as_bytes()).ok()),
            body: response.into_body(),
        }),
        Ok(Ok(Err(error))) => Err(RequestError::of_exchange(address, error)),
        Ok(Err(_elapsed)) => Err(RequestError::TimedOut(address, timeout)),
        Err(error) => Err(RequestError::Connect(address, error.to_string())),
    }
}

/// Parses the value of an `--endpoint-url` flag.
pub fn parse_endpoint(url: &str) -> Result<Address, &'static str> {
    endpoint_address(url).ok_or("must be a URL such as http://localhost:9324")
}

/// Percent-encodes a path segment or a parameter value.
pub fn percent_encode(text: &str) -> String {
    const RESERVED: &AsciiSet = &NON_ALPHANUMERIC
        .remove(b'-')
        .remove(b'_')
        .remove(b'.')
        .remove(b'~');
    utf8_percent_encode(text, RESERVED).to_string()
}

/// Repeats a call for about five seconds while the node's rate limit rejects it. This is safe for any
/// call, because a throttled request has no effect.
pub fn while_throttled<T>(call: impl Fn() -> T, is_throttled: impl Fn(&T) -> bool) -> T {
    for pause_ms in [100, 200, 400, 800, 1_600, 1_600] {
        let result = call();
        if !is_throttled(&result) {
            return result;
        }
        std::thread::sleep(Duration::from_millis(pause_ms));
    }
    call()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn reserved_characters_are_percent_encoded() {
        assert_eq!(percent_encode("jobs-1.fifo"), "jobs-1.fifo");
        assert_eq!(percent_encode("a b&c=é/"), "a%20b%26c%3D%C3%A9%2F");
    }
}
