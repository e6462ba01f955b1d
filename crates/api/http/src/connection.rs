//! Serves the HTTP requests of a single connection.

use std::convert::Infallible;
use std::future::poll_fn;
use std::net::SocketAddr;
use std::pin::Pin;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::task::{Context, Poll};
use std::time::Duration;

use bytes::Bytes;
use http::header::CONNECTION;
use http::{HeaderMap, HeaderValue, Request, Response};
use hyper::body::{Body, Incoming};
use hyper::server::conn::http1;
use hyper::service::service_fn;
use hyper_util::rt::TokioIo;
use squorum_types::{Claimant, Interrupt};
use tokio::io::{AsyncRead, AsyncWrite};
use tokio::sync::watch;
use tokio::time::timeout;

use super::address_limit::Admission;
use super::exchange::{Exchange, OnSent, Outgoing};
use super::guarded_stream::GuardedStream;
use super::limits::{BUFFER_BYTES_MAX, SMALL_BYTES};
use super::memory::Lease;
use super::origin::{Origin, Source};
use super::request_body::{self, RequestBody, RequestBodyError};
use super::response_body::{ResponseBody, ResponseMemoryExhausted};
use super::shared::Shared;
use super::stream::HangUp;

/// A duration long enough that it never elapses. It is used when no maximum connection age is
/// configured.
const FOREVER: Duration = Duration::from_secs(100 * 365 * 24 * 3600);

/// Produces responses to HTTP requests.
pub trait Handler: Send + Sync + 'static {
    /// Handles one request. The server drops the returned future if the client disconnects.
    fn respond(
        &self,
        request: Request<Incoming>,
        connection: &Connection,
    ) -> impl Future<Output = Response<ResponseBody>> + Send;
}

/// The socket addresses of a TCP connection. `client` may be the address of a proxy.
#[derive(Clone, Copy, Debug)]
pub struct Peers {
    pub client: SocketAddr,
    pub local: SocketAddr,
}

/// A handle to an open connection, which is passed to the [`Handler`] with each request.
#[derive(Debug)]
pub struct Connection {
    shared: Arc<Shared>,
    exchange: Arc<Exchange>,
    peers: Peers,
    source: Source,
    /// Whether the current request comes from an address that has too many connections.
    is_over_limit: AtomicBool,
}

impl Connection {
    pub(crate) fn new(
        shared: Arc<Shared>,
        exchange: Arc<Exchange>,
        peers: Peers,
        source: Source,
        is_over_limit: bool,
    ) -> Connection {
        Connection {
            shared,
            exchange,
            peers,
            source,
            is_over_limit: is_over_limit.into(),
        }
    }

    pub fn peers(&self) -> Peers {
        self.peers
    }

    /// Returns `true` if the connection's listener can be reached only from this machine.
    pub fn is_loopback_only(&self) -> bool {
        self.source.is_loopback_only
    }

    /// Charges the connection to the caller of the current request.
    pub fn identify(&self, claimant: Claimant) {
        self.exchange.set_claimant(claimant);
    }

    /// Returns the caller that was last identified, or otherwise the client's network.
    pub fn claimant(&self) -> Claimant {
        self.exchange.claimant()
    }

    /// Returns the signal that is raised when other clients need this connection's resources. A
    /// request that is only waiting must then respond at once.
    pub fn interrupt(&self) -> &Interrupt {
        &self.exchange.interrupt
    }

    /// Determines where a request came from, given its headers.
    pub fn origin(&self, headers: &HeaderMap) -> Origin {
        self.source.origin(headers, &self.shared.ingress)
    }

    /// Returns `true` if the server requires TLS and the request arrived unencrypted. The handler
    /// must reject such a request.
    pub fn violates_tls_requirement(&self, origin: &Origin) -> bool {
        self.shared.ingress.requires_tls && !origin.is_secure
    }

    /// Reads the entire body of a request.
    ///
    /// Call this method once per request, even if no body is expected. The timeouts for slow
    /// clients continue to apply until it returns.
    pub async fn read_body(&self, body: Incoming) -> Result<RequestBody, RequestBodyError> {
        self.exchange.wait_for_body(self.body_timeout(&body));
        let (shared, exchange) = (&*self.shared, &*self.exchange);
        let read = if self.is_over_limit.load(Ordering::Relaxed) {
            Box::pin(request_body::discard(body, 0, shared, exchange)).await;
            let limit = shared.limits.connections_per_address_max;
            Err(RequestBodyError::TooManyConnections(limit.unwrap_or(0)))
        } else {
            request_body::read(body, shared, exchange).await
        };
        exchange.handle(read.as_ref().map_or(0, |body| body.lease.bytes()));
        read
    }

    /// Delays the response to a rejected request. The caller must drop the request body first.
    ///
    /// The server may evict the connection during the delay. This prevents rejected clients from
    /// using up all of the connection slots.
    pub async fn delay(&self, duration: Duration) {
        self.exchange.delay();
        tokio::time::sleep(duration).await;
    }

    /// Creates a response body. Call this method after the rest of the response has been built.
    ///
    /// `on_sent` runs once the whole body has been written to the socket. The callback is dropped
    /// without running if the connection closes first, or if there is not enough memory for the
    /// body.
    pub fn body(
        &self,
        bytes: Bytes,
        on_sent: Option<OnSent>,
    ) -> Result<ResponseBody, ResponseMemoryExhausted> {
        let (pool, mut lease) = (&self.shared.memory.responses, Lease::default());
        if bytes.len() > SMALL_BYTES && !pool.try_grow(&mut lease, bytes.len()) {
            self.shared.metrics.rejected_for_memory.increment();
            return Err(ResponseMemoryExhausted);
        }
        self.exchange.start_response();
        let outgoing = Outgoing { on_sent, lease };
        let exchange = Arc::clone(&self.exchange);
        Ok(ResponseBody::new(bytes, outgoing, exchange))
    }

    /// If a request was forwarded by a trusted proxy, counts it toward the original client's
    /// connection limit.
    fn admit_forwarded(&self, headers: &HeaderMap) -> Option<Admission> {
        let limit = self.shared.address_limit.as_ref()?;
        if self.source.client_network().is_some() {
            return None;
        }
        let network = self.source.forwarded_network(headers, &self.shared.ingress);
        let admission = network.and_then(|network| limit.admit(network));
        let is_rejected = network.is_some() && admission.as_ref().is_none_or(|it| it.is_rejected);
        if is_rejected {
            self.shared.metrics.rejected_by_address.increment();
        }
        self.is_over_limit.store(is_rejected, Ordering::Relaxed);
        admission
    }

    /// Prepares a response for sending.
    ///
    /// If other clients need this connection's resources, we disable keep-alive so that the
    /// connection closes after the response. This is safer than evicting the connection later, when
    /// the client might already be sending its next request.
    fn finish(&self, response: &mut Response<ResponseBody>) {
        if response.status().is_success() {
            self.exchange.set_established();
        }
        let is_rejected =
            self.is_over_limit.load(Ordering::Relaxed) && self.source.client_network().is_some();
        let yields = self.interrupt().is_raised();
        if yields {
            self.shared.metrics.yielded.increment();
        }
        if is_rejected || yields || self.exchange.is_overdrawn() {
            let close = HeaderValue::from_static("close");
            response.headers_mut().insert(CONNECTION, close);
        }
    }

    fn body_timeout(&self, body: &Incoming) -> Duration {
        let limits = &self.shared.limits;
        let bytes_max = limits.discarded_bytes_max as u64;
        let bytes = body.size_hint().exact();
        let bytes = bytes.unwrap_or(limits.body_bytes_max as u64).min(bytes_max);
        let transfer = Duration::from_secs(bytes / limits.body_bytes_per_second_min.max(1));
        // The body timeout must not be shorter than the header timeout. The stream's timer may
        // still be set to the header deadline, so an earlier deadline would be missed.
        limits.body_timeout.max(limits.head_timeout) + transfer
    }
}

/// Serves a connection until either side closes it. Once `shutdown` becomes true, the current
/// request is completed and no further requests are read.
pub(crate) async fn serve<H: Handler>(
    handler: Arc<H>,
    connection: Connection,
    stream: impl AsyncRead + AsyncWrite + HangUp + Send + Unpin + 'static,
    mut shutdown: watch::Receiver<bool>,
) {
    let (limits, peers) = (connection.shared.limits, connection.peers);
    let exchange = Arc::clone(&connection.exchange);
    let stream = GuardedStream::new(stream, exchange, Arc::clone(&connection.shared));
    let connection = Arc::new(connection);
    let service = service_fn(move |request: Request<Incoming>| {
        let (handler, connection) = (Arc::clone(&handler), Arc::clone(&connection));
        async move {
            let _admission = connection.admit_forwarded(request.headers());
            let mut response = handler.respond(request, &connection).await;
            connection.finish(&mut response);
            Ok::<_, Infallible>(response)
        }
    });
    // Treat a half-closed connection as a disconnect, so that hyper cancels the pending request. We
    // also disable hyper's header timeout, because hyper would apply it to idle connections as
    // well. `GuardedStream` enforces the timeouts instead.
    let http = http1::Builder::new()
        .half_close(false)
        .title_case_headers(true)
        .header_read_timeout(None)
        .max_buf_size(BUFFER_BYTES_MAX)
        .serve_connection(TokioIo::new(stream), service);
    let mut http = std::pin::pin!(http);
    let time_max = limits.connection_time_max;
    let last_request_timeout = limits.write_timeout.saturating_add(limits.shutdown_grace);
    let result = tokio::select! {
        result = poll_fn(|cx| poll_requests(http.as_mut(), cx)) => result,
        shutdown_result = timeout(time_max.unwrap_or(FOREVER), wait_for_shutdown(&mut shutdown)) => {
            http.as_mut().graceful_shutdown();
            match shutdown_result {
                Ok(()) => http.await,
                Err(_) => timeout(last_request_timeout, http).await.unwrap_or(Ok(())),
            }
        }
    };
    if let Err(error) = result {
        tracing::debug!(%error, client = %peers.client, "connection closed with an error");
    }
}

/// Polls the connection. This is a separate, non-inlined function so that request handling shows up
/// under a single name in profiles.
#[inline(never)]
fn poll_requests<F: Future>(connection: Pin<&mut F>, cx: &mut Context<'_>) -> Poll<F::Output> {
    // Prevent tail-call optimization, which would hide this call from profilers.
    std::hint::black_box(connection.poll(cx))
}

/// Waits until shutdown begins or the sender is dropped.
pub(crate) async fn wait_for_shutdown(shutdown: &mut watch::Receiver<bool>) {
    let _ = shutdown.wait_for(|begun| *begun).await;
}
