//! The gRPC server for the peer port.

use std::future::Future;
use std::io;
use std::pin::pin;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::task::{Context, Poll};
use std::time::Duration;

use futures::future::{BoxFuture, Either};
use futures::stream::BoxStream;
use futures::stream::{self, Stream};
use futures::{FutureExt, TryFutureExt};
use http::{Request, Response};
use hyper::body::Incoming;
use hyper::server::conn::http2::Builder;
use hyper_util::rt::{TokioIo, TokioTimer};
use hyper_util::service::TowerToHyperService;
use squorum_types::accept::is_connection_error;
use tokio::net::TcpListener;
use tokio::runtime::Handle;
use tokio::sync::watch;
use tokio::task::JoinSet;
use tokio_stream::StreamExt;
use tonic::Status;
use tonic::body::Body;
use tonic::service::Routes;
use tower::Service;

use crate::coalescing::CoalescingIo;
use crate::dialer::BoxedIo;
use crate::eviction::EvictionQueue;
use crate::handshake::Handshake;
use crate::link::{CONNECTION_WINDOW_BYTES, FRAME_BYTES_MAX, STREAM_WINDOW_BYTES};
use crate::peers::{Identity, Peers};
use crate::response_headers;
use crate::services::Services;

/// Time after which a connection that has not sent any request is closed, so that idle connections
/// cannot exhaust the port. Peers connect only when they have a request to send.
const FIRST_REQUEST_TIMEOUT: Duration = Duration::from_secs(5);

/// Maximum number of concurrent calls per connection.
const STREAMS_MAX: u32 = 1024;

/// Interval between server-side pings. Clients monitor their own connections, so these pings only
/// clean up abandoned ones.
const PING_INTERVAL: Duration = Duration::from_secs(5);
const PING_TIMEOUT: Duration = Duration::from_secs(5);

/// Time that in-flight calls are given to complete during shutdown.
const GRACE: Duration = Duration::from_millis(500);

/// Delay after a failed accept, for example when the process has run out of file descriptors.
const ACCEPT_RETRY_DELAY: Duration = Duration::from_millis(10);

/// Serves `services` until `shutdown` completes, then waits briefly for in-flight calls to finish.
pub fn serve(
    peers: Peers,
    incoming: impl Stream<Item = io::Result<BoxedIo>> + Send + 'static,
    services: Services,
    shutdown: impl Future<Output = ()> + Send + 'static,
) -> BoxFuture<'static, ()> {
    serve_boxed(peers, Box::pin(incoming), services, Box::pin(shutdown))
}

/// Not generic, so that the server is compiled once, with this crate's optimization level.
#[inline(never)]
fn serve_boxed(
    peers: Peers,
    incoming: BoxStream<'static, io::Result<BoxedIo>>,
    services: Services,
    shutdown: BoxFuture<'static, ()>,
) -> BoxFuture<'static, ()> {
    Box::pin(run(peers, incoming, services, shutdown))
}

async fn run(
    peers: Peers,
    incoming: BoxStream<'static, io::Result<BoxedIo>>,
    services: Services,
    shutdown: BoxFuture<'static, ()>,
) {
    let connections_max = services.connections_max();
    let service = HandshakeCheck {
        identity: Arc::clone(peers.identity()),
        routes: services.clone().routes(),
        services,
        is_used: Arc::default(),
        is_member: Arc::default(),
    };
    let (shutdown_signal, shutdown_watch) = watch::channel(false);
    let mut connections = JoinSet::new();
    let mut eviction = EvictionQueue::new(connections_max);
    let (mut incoming, mut shutdown) = (pin!(incoming), pin!(shutdown));
    loop {
        tokio::select! {
            biased;
            () = &mut shutdown => break,
            Some(_) = connections.join_next() => {}
            () = eviction.evict_oldest(), if connections.len() >= connections_max => {}
            io = incoming.next(), if connections.len() < connections_max => match io {
                Some(Ok(io)) => {
                    let is_member = Arc::<AtomicBool>::default();
                    let service = HandshakeCheck { is_member: Arc::clone(&is_member), ..service.clone() };
                    let connection =
                        serve_connection(io, service, shutdown_watch.clone(), peers.runtime().clone());
                    eviction.push(connections.spawn_on(connection, peers.runtime()), is_member);
                }
                Some(Err(error)) if is_connection_error(&error) => {
                    tracing::debug!(%error, "peer connection closed before it was accepted");
                }
                Some(Err(error)) => {
                    tracing::warn!(%error, "could not accept a peer connection");
                    tokio::time::sleep(ACCEPT_RETRY_DELAY).await;
                }
                None => break,
            },
        }
    }
    shutdown_signal.send_replace(true);
    let all = async { while connections.join_next().await.is_some() {} };
    let _ = tokio::time::timeout(GRACE, all).await;
    connections.shutdown().await;
}

/// Returns a stream of the plaintext connections that `listener` accepts.
pub fn accept(listener: TcpListener) -> impl Stream<Item = io::Result<BoxedIo>> + Send {
    stream::unfold(listener, async |listener| {
        let accepted = listener.accept().await.and_then(|(stream, _)| {
            let set = stream.set_nodelay(true);
            set.map_err(|error| io::Error::new(io::ErrorKind::ConnectionAborted, error))?;
            Ok(Box::new(stream) as BoxedIo)
        });
        Some((accepted, listener))
    })
}

async fn serve_connection(
    io: BoxedIo,
    mut service: HandshakeCheck,
    mut shutdown_watch: watch::Receiver<bool>,
    runtime: Handle,
) {
    let is_used = Arc::new(AtomicBool::new(false));
    service.is_used = Arc::clone(&is_used);
    let connection = Builder::new(HandleExecutor(runtime))
        .timer(TokioTimer::new())
        .initial_stream_window_size(STREAM_WINDOW_BYTES)
        .max_frame_size(FRAME_BYTES_MAX)
        .initial_connection_window_size(CONNECTION_WINDOW_BYTES)
        .max_concurrent_streams(STREAMS_MAX)
        .keep_alive_interval(PING_INTERVAL)
        .keep_alive_timeout(PING_TIMEOUT)
        .serve_connection(
            TokioIo::new(CoalescingIo::new(io)),
            TowerToHyperService::new(service),
        );
    let mut connection = pin!(connection);
    let shutdown_signal = async {
        let _ = shutdown_watch
            .wait_for(|shutdown_watch| *shutdown_watch)
            .await;
    };
    let unused = async {
        tokio::time::sleep(FIRST_REQUEST_TIMEOUT).await;
        if is_used.load(Ordering::Relaxed) {
            std::future::pending::<()>().await;
        }
    };
    let result = tokio::select! {
        biased;
        result = connection.as_mut() => result,
        () = shutdown_signal => {
            connection.as_mut().graceful_shutdown();
            connection.await
        }
        () = unused => return,
    };
    if let Err(error) = result {
        tracing::debug!(%error, "incoming peer connection closed");
    }
}

/// A hyper executor that spawns tasks on the peer runtime, regardless of which runtime polls the
/// connection.
#[derive(Debug, Clone)]
pub(crate) struct HandleExecutor(pub(crate) Handle);

impl<F> hyper::rt::Executor<F> for HandleExecutor
where
    F: Future + Send + 'static,
    F::Output: Send + 'static,
{
    fn execute(&self, future: F) {
        self.0.spawn(future);
    }
}

/// Middleware that checks the handshake of each request before routing the request to a service.
#[derive(Clone)]
struct HandshakeCheck {
    identity: Arc<Identity>,
    services: Services,
    routes: Routes,
    /// Whether the connection has received at least one request.
    is_used: Arc<AtomicBool>,
    /// Whether a members-only request has been accepted on the connection.
    is_member: Arc<AtomicBool>,
}

impl HandshakeCheck {
    fn check(&self, request: &Request<Incoming>) -> Result<Handshake, Status> {
        let rejection = |reason: String| Status::failed_precondition(reason);
        let handshake = Handshake::read_from(request.headers()).map_err(rejection)?;
        let for_members = !self.services.is_for_anyone(request.uri().path());
        let checked = handshake.check(self.identity.node, self.identity.cluster(), for_members);
        checked.map_err(rejection)?;
        if for_members && self.identity.is_removed(handshake.caller) {
            return Err(response_headers::removal(handshake.caller));
        }
        let needs_incarnation =
            for_members && !self.services.is_for_any_incarnation(request.uri().path());
        if needs_incarnation
            && !self
                .identity
                .accepts(handshake.caller, handshake.incarnation)
        {
            let caller = handshake.caller;
            let reason = format!(
                "the identity of node {caller} has not been verified since it last started"
            );
            return Err(Status::unavailable(reason));
        }
        if for_members {
            self.is_member.store(true, Ordering::Relaxed);
        }
        Ok(handshake)
    }
}

impl Service<Request<Incoming>> for HandshakeCheck {
    type Response = Response<Body>;
    type Error = std::convert::Infallible;
    type Future = BoxFuture<'static, Result<Response<Body>, Self::Error>>;

    fn poll_ready(&mut self, _: &mut Context<'_>) -> Poll<Result<(), Self::Error>> {
        Poll::Ready(Ok(()))
    }

    fn call(&mut self, mut request: Request<Incoming>) -> Self::Future {
        self.is_used.store(true, Ordering::Relaxed);
        let response = match self.check(&request) {
            Ok(handshake) => {
                request.extensions_mut().insert(handshake);
                Either::Left(self.routes.call(request))
            }
            Err(rejection) => {
                let (reason, path) = (rejection.message(), request.uri().path());
                tracing::debug!(reason, path, "rejected a peer request");
                Either::Right(futures::future::ready(Ok(rejection.into_http())))
            }
        };
        let (node, incarnation) = (self.identity.node, self.identity.incarnation());
        let signed = response.map_ok(move |mut response| {
            response_headers::add_identity(response.headers_mut(), node, incarnation);
            response
        });
        signed.boxed()
    }
}
