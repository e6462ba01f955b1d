//! The HTTP client for outgoing calls. It keeps a pool of connections, follows no redirects and uses
//! no proxy.

mod connector;
mod early_response;

use std::error::Error;
use std::fmt;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use bytes::Bytes;
use futures::future::BoxFuture;
use http::{Request, Response};
use http_body_util::{BodyExt, Full, LengthLimitError, Limited};
use hyper::body::Incoming;
use hyper_util::client::legacy::Client;
use hyper_util::rt::{TokioExecutor, TokioTimer};
use squorum_functions::EndpointUrl;
use thiserror::Error;
use tokio::time::timeout;

use self::connector::Connector;
pub(crate) use self::connector::Resolver;

/// Time after which an unused connection is closed. Many servers close theirs after two to five
/// seconds, and a request that crosses the server's close fails.
const IDLE_TIMEOUT: Duration = Duration::from_millis(1_500);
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

pub(crate) struct HttpClient {
    client: Client<Connector, Full<Bytes>>,
    connector: Connector,
    /// Whether the last request lost its connection. This is tracked only for a client that calls a
    /// single server.
    has_lost_connection: Option<AtomicBool>,
}

impl HttpClient {
    /// Creates a client for one function. The address rules do not apply, because the operator chose
    /// the URL.
    pub(crate) fn for_function(connect_timeout: Duration, idle_max: usize) -> HttpClient {
        HttpClient {
            has_lost_connection: Some(AtomicBool::new(false)),
            ..HttpClient::new(Connector::new(None, connect_timeout), idle_max)
        }
    }

    /// Creates a client that connects only to the addresses that `resolver` returns.
    pub(crate) fn checked(resolver: Resolver, connect_timeout: Duration, idle_max: usize) -> Self {
        HttpClient::new(Connector::new(Some(resolver), connect_timeout), idle_max)
    }

    fn new(connector: Connector, idle_max: usize) -> HttpClient {
        let client = Client::builder(TokioExecutor::new())
            .http1_title_case_headers(true)
            .pool_timer(TokioTimer::new())
            .pool_idle_timeout(IDLE_TIMEOUT)
            .pool_max_idle_per_host(idle_max)
            .build(connector.clone());
        HttpClient {
            client,
            connector,
            has_lost_connection: None,
        }
    }

    async fn exchange(
        &self,
        request: Request<Bytes>,
        limit: BodyLimit,
    ) -> Result<Response<Bytes>, TransportError> {
        let response = self.client.request(request.map(Full::new)).await;
        let response = response.map_err(|error| match error.is_connect() {
            true => TransportError::NotConnected(root_cause(&error)),
            false => TransportError::ConnectionLost(root_cause(&error)),
        })?;
        let (head, body) = response.into_parts();
        let BodyLimit::Bytes(bytes_max) = limit else {
            return Ok(Response::from_parts(head, read_start(body).await));
        };
        match Limited::new(body, bytes_max).collect().await {
            Ok(body) => Ok(Response::from_parts(head, body.to_bytes())),
            Err(error) if error.is::<LengthLimitError>() => {
                Err(TransportError::TooLarge(bytes_max))
            }
            Err(error) => Err(TransportError::ConnectionLost(root_cause(&*error))),
        }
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

impl Transport for HttpClient {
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
                let probed = self.connector.probe(request.uri()).await;
                probed.map_err(|error| TransportError::NotConnected(error.to_string()))?;
            }
            let result = self.exchange(request, limit).await;
            let is_lost = matches!(result, Err(TransportError::ConnectionLost(_)));
            has_lost_connection.store(is_lost, Ordering::Relaxed);
            result
        })
    }
}

impl fmt::Debug for HttpClient {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("HttpClient").finish_non_exhaustive()
    }
}

/// Builds a POST request without headers.
pub(crate) fn post_to(url: &EndpointUrl, body: Bytes) -> Result<Request<Bytes>, String> {
    let request = Request::post(url.request_url()).body(body);
    request.map_err(|error| format!("cannot build a request for the URL: {error}"))
}

/// Returns the message of the innermost error, because the outer ones only name the failed step.
fn root_cause(error: &(dyn Error + 'static)) -> String {
    let chain = std::iter::successors(Some(error), |error| (*error).source());
    chain.last().unwrap_or(error).to_string()
}
