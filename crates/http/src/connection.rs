//! One connection from accept to close.

use std::convert::Infallible;
use std::net::SocketAddr;
use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use http::{HeaderMap, Request, Response};
use hyper::body::{Body, Incoming};
use hyper::server::conn::http1;
use hyper::service::service_fn;
use hyper_util::rt::TokioIo;
use tokio::io::{AsyncRead, AsyncWrite};
use tokio::sync::{Semaphore, watch};
use tokio::time::timeout;

use super::exchange::{Exchange, OnTaken, Outgoing};
use super::guarded_stream::GuardedStream;
use super::ingress::Ingress;
use super::limits::{Limits, SMALL_RESPONSE_BYTES};
use super::origin::{Origin, Source};
use super::request_body::{self, RequestBody, RequestBodyError};
use super::response_body::{NoRoom, ResponseBody};

/// hyper's buffer of a connection in each direction: a head must fit.
const BUFFER_BYTES_MAX: usize = 128 * 1024;
/// The age limit of a connection when `connection_time_max` is `None`.
const FOREVER: Duration = Duration::from_secs(100 * 365 * 24 * 3600);

/// Answers requests.
pub trait Handler: Send + Sync + 'static {
    /// The server drops the future when the client has gone.
    fn respond(
        &self,
        request: Request<Incoming>,
        connection: &Connection,
    ) -> impl Future<Output = Response<ResponseBody>> + Send;
}

/// The two ends of a connection, whoever speaks through it.
#[derive(Clone, Copy, Debug)]
pub struct Peers {
    pub client: SocketAddr,
    pub local: SocketAddr,
}

/// What all connections share.
#[derive(Clone, Debug)]
pub(crate) struct Shared {
    pub(crate) limits: Limits,
    pub(crate) ingress: Arc<Ingress>,
    /// Permits for bytes of request bodies.
    pub(crate) request_bytes: Arc<Semaphore>,
    /// Permits for bytes of large responses.
    pub(crate) response_bytes: Arc<Semaphore>,
}

/// An open connection, for whoever handles its requests.
#[derive(Debug)]
pub struct Connection {
    shared: Shared,
    exchange: Arc<Exchange>,
    peers: Peers,
    source: Source,
}

impl Connection {
    pub fn peers(&self) -> Peers {
        self.peers
    }

    /// Where a request of this connection comes from; `headers` are the request's.
    pub fn origin(&self, headers: &HeaderMap) -> Origin {
        self.source.origin(headers, &self.shared.ingress)
    }

    /// Whether a request from there is to be refused because it can be read and changed on its way.
    pub fn refuses(&self, origin: &Origin) -> bool {
        self.shared.ingress.requires_tls && !origin.is_secure
    }

    /// Reads a request's whole body. Call this once per request, even if no body is expected: until it
    /// returns, the deadlines for slow clients apply.
    pub async fn read_body(&self, body: Incoming) -> Result<RequestBody, RequestBodyError> {
        self.exchange.wait_for_body(self.body_timeout(&body));
        let limits = &self.shared.limits;
        let read = request_body::read(body, limits, &self.shared.request_bytes).await;
        self.exchange.handle();
        read
    }

    /// A response's body, to be made after the rest of the response. `on_taken` runs when the kernel
    /// has taken the whole body. It is dropped without running if the connection ends before that, or
    /// if the body finds no room.
    pub fn body(&self, bytes: Bytes, on_taken: Option<OnTaken>) -> Result<ResponseBody, NoRoom> {
        let mut permit = None;
        if bytes.len() > SMALL_RESPONSE_BYTES {
            let count = u32::try_from(bytes.len()).unwrap_or(u32::MAX);
            let room = Arc::clone(&self.shared.response_bytes);
            permit = Some(room.try_acquire_many_owned(count).map_err(|_| NoRoom)?);
        }
        self.exchange.answer();
        let outgoing = Outgoing { on_taken, permit };
        let exchange = Arc::clone(&self.exchange);
        Ok(ResponseBody::new(bytes, outgoing, exchange))
    }

    fn body_timeout(&self, body: &Incoming) -> Duration {
        let limits = &self.shared.limits;
        let bytes_max = limits.discarded_bytes_max as u64;
        let bytes = body.size_hint().exact();
        let bytes = bytes.unwrap_or(limits.body_bytes_max as u64).min(bytes_max);
        let transfer = Duration::from_secs(bytes / limits.body_bytes_per_second_min.max(1));
        // The stream's timer may be set for the head's deadline; it must not ring too late.
        limits.body_timeout.max(limits.head_timeout) + transfer
    }
}

/// Serves a connection until either side ends it. When `shutdown` turns true, the request under way
/// is the last.
pub(crate) async fn serve<H: Handler>(
    handler: Arc<H>,
    shared: Shared,
    stream: impl AsyncRead + AsyncWrite + Send + Unpin + 'static,
    peers: Peers,
    source: Source,
    mut shutdown: watch::Receiver<bool>,
) {
    let limits = shared.limits;
    let exchange = Arc::new(Exchange::new(limits.idle_timeout, limits.head_timeout));
    let stream = GuardedStream::new(stream, Arc::clone(&exchange), limits.write_timeout);
    let connection = Arc::new(Connection {
        shared,
        exchange,
        peers,
        source,
    });
    let service = service_fn(move |request| {
        let (handler, connection) = (Arc::clone(&handler), Arc::clone(&connection));
        async move { Ok::<_, Infallible>(handler.respond(request, &connection).await) }
    });
    // A client that closes its half has hung up: hyper then drops the request under way. The
    // stream's deadlines stand in for hyper's head timeout, which would cut idle connections too.
    let http = http1::Builder::new()
        .half_close(false)
        .header_read_timeout(None)
        .max_buf_size(BUFFER_BYTES_MAX)
        .serve_connection(TokioIo::new(stream), service);
    let mut http = std::pin::pin!(http);
    let time_max = limits.connection_time_max;
    let result = tokio::select! {
        result = http.as_mut() => result,
        over = timeout(time_max.unwrap_or(FOREVER), begun(&mut shutdown)) => {
            http.as_mut().graceful_shutdown();
            match over {
                Ok(()) => http.await,
                Err(_) => timeout(limits.shutdown_grace, http).await.unwrap_or(Ok(())),
            }
        }
    };
    if let Err(error) = result {
        tracing::debug!(%error, client = %peers.client, "connection ended");
    }
}

/// Returns when a shutdown has begun, or when nobody can begin one any more.
pub(crate) async fn begun(shutdown: &mut watch::Receiver<bool>) {
    let _ = shutdown.wait_for(|begun| *begun).await;
}
