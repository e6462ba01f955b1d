//! Sends the requests for functions and subscribers. They never use a proxy, because the address that
//! a subscriber's name resolves to must be checked.

use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use bytes::Bytes;
use futures::future::BoxFuture;
use http::{Request, Response};
use http_body_util::BodyExt;
use squorum_functions::EndpointUrl;
use squorum_outbound::{ClientSettings, ExchangeError, HttpClient, Incoming, Resolver, Route};
use thiserror::Error;
use tokio::time::timeout;

/// Limits on reading a body whose start suffices. We read the rest only to reuse the connection.
const IGNORED_BYTES_MAX: usize = 64 * 1024;
const IGNORED_TIMEOUT: Duration = Duration::from_millis(250);
/// Number of bytes of a response from which a cause is taken. A traceback can end with its exception.
pub(crate) const QUOTED_BYTES_MAX: usize = 16 * 1024;

/// Sends HTTP requests. The simulation replaces the network through this trait.
pub trait Transport: Send + Sync + 'static {
    /// Sends a request and reads the response. The caller applies a timeout.
    fn post(
        &self,
        request: Request<Bytes>,
        limit: BodyLimit,
    ) -> BoxFuture<'_, Result<Response<Bytes>, TransportError>>;
}

/// Specifies how much of a response body to read.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum BodyLimit {
    /// A longer body is an error.
    Bytes(usize),
    /// Only the start of the body is returned, and a failure to read the body is ignored.
    Start,
}

#[derive(Clone, Debug, PartialEq, Eq, Error)]
pub enum TransportError {
    /// The request was not sent, so the server cannot have processed it.
    #[error("cannot connect: {0}")]
    NotConnected(String),
    #[error("the connection failed before the response was complete: {0}")]
    ConnectionLost(String),
    #[error("the response is larger than {0} bytes")]
    TooLarge(usize),
}

impl From<ExchangeError> for TransportError {
    fn from(error: ExchangeError) -> TransportError {
        match error {
            ExchangeError::Invalid(reason) | ExchangeError::Connect(reason) => {
                TransportError::NotConnected(reason)
            }
            ExchangeError::Tls(reason) => {
                TransportError::NotConnected(format!("the TLS handshake failed: {reason}"))
            }
            ExchangeError::ConnectionLost(reason) | ExchangeError::Incomplete(reason) => {
                TransportError::ConnectionLost(reason)
            }
            ExchangeError::TooLarge(bytes_max) => TransportError::TooLarge(bytes_max),
        }
    }
}

#[derive(Debug)]
pub(crate) struct Network {
    client: HttpClient,
    /// Whether the last request lost its connection. This is tracked only for a client that calls a
    /// single server.
    has_lost_connection: Option<AtomicBool>,
}

impl Network {
    /// Creates a client for one function. The address rules do not apply, because the operator chose
    /// the URL.
    pub(crate) fn for_function(connect_timeout: Duration, idle_max: usize) -> Network {
        Network {
            has_lost_connection: Some(AtomicBool::new(false)),
            ..Network::new(Route::Direct, connect_timeout, idle_max)
        }
    }

    /// Creates a client that connects only to the addresses that `resolver` returns.
    pub(crate) fn checked(resolver: Resolver, connect_timeout: Duration, idle_max: usize) -> Self {
        Network::new(Route::Resolved(resolver), connect_timeout, idle_max)
    }

    fn new(route: Route, connect_timeout: Duration, idle_max: usize) -> Network {
        let settings = ClientSettings {
            route,
            tls: None,
            connect_timeout,
            idle_max,
        };
        Network {
            client: HttpClient::new(settings),
            has_lost_connection: None,
        }
    }

    async fn exchange(
        &self,
        request: Request<Bytes>,
        limit: BodyLimit,
    ) -> Result<Response<Bytes>, TransportError> {
        if let BodyLimit::Bytes(bytes_max) = limit {
            return Ok(self.client.exchange(request, bytes_max).await?);
        }
        let (head, body) = self.client.send(request).await?.into_parts();
        Ok(Response::from_parts(head, read_start(body).await))
    }
}

async fn read_start(mut body: Incoming) -> Bytes {
    let (mut start, mut length) = (Vec::new(), 0);
    let read = async {
        while length <= IGNORED_BYTES_MAX
            && let Some(Ok(frame)) = body.frame().await
        {
            let data = frame.into_data().unwrap_or_default();
            length += data.len();
            start.extend(data.iter().take(QUOTED_BYTES_MAX - start.len()));
        }
    };
    let _ = timeout(IGNORED_TIMEOUT, read).await;
    start.into()
}

impl Transport for Network {
    fn post(
        &self,
        request: Request<Bytes>,
        limit: BodyLimit,
    ) -> BoxFuture<'_, Result<Response<Bytes>, TransportError>> {
        Box::pin(async move {
            let Some(has_lost_connection) = &self.has_lost_connection else {
                return self.exchange(request, limit).await;
            };
            // A port forwarder in front of a stopped container accepts a connection and then closes
            // it. That looks like a function that crashed on the event, unless we send nothing.
            if has_lost_connection.load(Ordering::Relaxed) {
                self.client.probe(request.uri()).await?;
            }
            let result = self.exchange(request, limit).await;
            let is_lost = matches!(result, Err(TransportError::ConnectionLost(_)));
            has_lost_connection.store(is_lost, Ordering::Relaxed);
            result
        })
    }
}

/// Builds a POST request without headers.
pub(crate) fn post_to(url: &EndpointUrl, body: Bytes) -> Result<Request<Bytes>, String> {
    let request = Request::post(url.request_url()).body(body);
    request.map_err(|error| format!("cannot build a request for the URL: {error}"))
}
