//! A lazily established HTTP/2 connection to a peer.
//!
//! # Invariants
//!
//! 1. At most one connection attempt is in progress, and all requests wait for that attempt. It
//!    continues after they have given up, so that even a very slow peer is connected eventually.
//! 2. A connection generation that has been reported as failed is never used again.
//! 3. The backoff between attempts grows until the peer responds to a request. A successful connect
//!    does not reset it, because the kernel accepts connections even for a stopped process.

use std::fmt;
use std::io;
use std::sync::Arc;
use std::time::Duration;

use futures::FutureExt;
use futures::future::{BoxFuture, Shared};
use http::uri::{Authority, Scheme};
use http::{Request, Response, Uri};
use hyper::client::conn::http2::{Builder, SendRequest};
use hyper_util::rt::{TokioIo, TokioTimer};
use parking_lot::Mutex;
use squorum_types::TimeLimits;
use squorum_types::measure::RecentMinimum;
use tokio::runtime::Handle;
use tokio::sync::Semaphore;
use tokio::time::{Instant, timeout_at};
use tonic::body::Body;

use crate::coalescing::CoalescingIo;
use crate::dialer::{self, Dialer};
use crate::error::ConnectError;
use crate::peers::Lane;
use crate::response_body::ResponseBody;
use crate::server::HandleExecutor;

/// Maximum delay between two connection attempts.
pub const BACKOFF_MAX: Duration = Duration::from_millis(250);
const BACKOFF_MIN: Duration = Duration::from_millis(10);

/// Maximum duration of a connection attempt.
const DIAL_TIMEOUT: Duration = TimeLimits::LONGEST.dial();

/// Idle time after which a keep-alive ping is sent on a connection.
const PING_INTERVAL: Duration = Duration::from_millis(400);

impl Lane {
    /// Returns the timeout for keep-alive pings on this lane. A ping is queued behind data that was
    /// sent earlier, so bulk lanes need a longer timeout to avoid repeatedly closing a connection
    /// that is merely slow.
    fn ping_timeout(self, limits: TimeLimits) -> Duration {
        let for_data = match self {
            Lane::Control | Lane::Request => Duration::ZERO,
            Lane::Append => Duration::from_millis(1_400),
            Lane::Snapshot => Duration::from_millis(4_400),
        };
        limits.ping() + for_data
    }
}

/// The settings that all links of a node share. A change affects only new connections.
#[derive(Debug)]
pub(crate) struct LinkSettings {
    pub(crate) limits: Mutex<TimeLimits>,
}

/// Maximum number of requests per connection that are waiting for response headers.
const REQUESTS_MAX: usize = 4096;

/// HTTP/2 flow control windows for one stream and for a whole connection. A ping may be queued
/// behind a full window of data, so the windows are small enough that a 1 MB/s link can send that
/// data within [`Lane::ping_timeout`].
pub(crate) const STREAM_WINDOW_BYTES: u32 = 1 << 20;
pub(crate) const CONNECTION_WINDOW_BYTES: u32 = 4 << 20;
/// Maximum HTTP/2 frame size. Entries can be several MiB, and splitting them into small frames
/// would add overhead.
pub(crate) const FRAME_BYTES_MAX: u32 = 256 << 10;

pub(crate) type Sender = SendRequest<Body>;
type Dialing = Shared<BoxFuture<'static, Result<Sender, ConnectError>>>;

pub(crate) struct Link {
    lane: Lane,
    dialer: Arc<dyn Dialer>,
    runtime: Handle,
    state: Mutex<State>,
    requests: Semaphore,
    /// Every call in progress holds a clone of this value until its response has been read.
    calls: Arc<()>,
    settings: Arc<LinkSettings>,
    /// The time until the response headers arrive. All links to a peer share it.
    pub(crate) wire: Arc<RecentMinimum>,
}

struct State {
    address: String,
    generation: u64,
    phase: Phase,
    backoff: Duration,
    not_before: Option<Instant>,
    /// The reason that the last connection attempt failed, which is repeated during the backoff.
    dial_error: Option<ConnectError>,
    /// Whether a call has started since the last check for idleness.
    was_used: bool,
}

enum Phase {
    Idle,
    /// A connection attempt, and the time after which requests no longer wait for it.
    Dialing(Dialing, Instant),
    Ready(Sender),
}

impl Link {
    pub(crate) fn new(
        address: String,
        lane: Lane,
        dialer: Arc<dyn Dialer>,
        runtime: Handle,
        settings: Arc<LinkSettings>,
        wire: Arc<RecentMinimum>,
    ) -> Link {
        Link {
            lane,
            dialer,
            runtime,
            state: Mutex::new(State {
                address,
                generation: 0,
                phase: Phase::Idle,
                backoff: BACKOFF_MIN,
                not_before: None,
                dial_error: None,
                was_used: false,
            }),
            calls: Arc::default(),
            settings,
            wire,
            requests: Semaphore::new(REQUESTS_MAX),
        }
    }

    /// Sets the peer's address. The existing connection is retained if the address is unchanged.
    pub(crate) fn set_address(&self, address: &str) {
        let mut state = self.state.lock();
        if state.address != address {
            state.address = address.to_owned();
            state.phase = Phase::Idle;
            state.backoff = BACKOFF_MIN;
            state.not_before = None;
        }
    }

    /// Returns the generation of the connection that the next request will use.
    pub(crate) fn generation(&self) -> u64 {
        let state = self.state.lock();
        match state.phase {
            Phase::Idle => state.generation + 1,
            Phase::Dialing(..) | Phase::Ready(_) => state.generation,
        }
    }

    /// Reports that the connection identified by `generation` has failed. The connection is
    /// discarded unless it has already been replaced, and the next request reconnects after a
    /// backoff.
    pub(crate) fn failed(&self, generation: u64) {
        let mut state = self.state.lock();
        if state.generation <= generation && matches!(state.phase, Phase::Ready(_)) {
            state.phase = Phase::Idle;
            state.increase_backoff();
        }
    }

    /// Discards a connection that the peer has closed cleanly, unless it has already been replaced.
    /// The next request reconnects without a backoff.
    fn closed(&self, generation: u64) {
        let mut state = self.state.lock();
        if state.generation == generation {
            state.phase = Phase::Idle;
        }
    }

    /// Closes the connection if it has not been used since the previous call of this method.
    pub(crate) fn close_if_idle(&self) {
        let mut state = self.state.lock();
        let is_in_use = Arc::strong_count(&self.calls) > 1;
        let was_used = std::mem::replace(&mut state.was_used, is_in_use);
        if !is_in_use && !was_used && matches!(state.phase, Phase::Ready(_)) {
            state.phase = Phase::Idle;
        }
    }

    fn on_response(&self, sent_at: Instant) {
        let now = Instant::now();
        self.wire.record(now - sent_at, now.into_std());
        let mut state = self.state.lock();
        state.backoff = BACKOFF_MIN;
        state.not_before = None;
    }

    /// Sends a request and waits for the response headers.
    pub(crate) async fn send(
        self: Arc<Self>,
        mut request: Request<Body>,
    ) -> Result<Response<ResponseBody>, ConnectError> {
        let _permit = self
            .requests
            .try_acquire()
            .map_err(|_| ConnectError::Busy)?;
        let call = Arc::clone(&self.calls);
        // The connection may have been closed since we last used it. In that case hyper gives the
        // unsent request back to us, and we retry once.
        for _ in 0..2 {
            let (generation, mut sender) = self.open().await?;
            let sent_at = Instant::now();
            match sender.try_send_request(request).await {
                Ok(response) => {
                    self.on_response(sent_at);
                    return Ok(response.map(|body| ResponseBody::new(body, call)));
                }
                Err(mut error) => match error.take_message() {
                    Some(unsent) => {
                        self.closed(generation);
                        request = unsent;
                    }
                    None => {
                        self.failed(generation);
                        return Err(ConnectError::Broken(Arc::new(error.into_error())));
                    }
                },
            }
        }
        Err(ConnectError::NotSent)
    }

    /// Returns `uri` with the scheme and authority that HTTP/2 requires.
    pub(crate) fn absolute(&self, uri: Uri) -> Uri {
        let authority = self.state.lock().address.parse::<Authority>().ok();
        let mut parts = uri.into_parts();
        parts.scheme = Some(Scheme::HTTP);
        parts.authority = authority.or_else(|| Some(Authority::from_static("peer")));
        Uri::from_parts(parts).unwrap_or_default()
    }

    async fn open(self: &Arc<Self>) -> Result<(u64, Sender), ConnectError> {
        let (generation, dialing, deadline) = {
            let mut state = self.state.lock();
            state.was_used = true;
            match &state.phase {
                Phase::Ready(sender) if !sender.is_closed() => {
                    return Ok((state.generation, sender.clone()));
                }
                Phase::Dialing(dialing, deadline) => (state.generation, dialing.clone(), *deadline),
                Phase::Ready(_) | Phase::Idle => {
                    if state.not_before.is_some_and(|then| Instant::now() < then) {
                        return Err(state.dial_error.clone().unwrap_or(ConnectError::BackingOff));
                    }
                    state.generation += 1;
                    let dialing = self.start_dial(state.generation, &state.address);
                    let deadline = Instant::now() + self.settings.limits.lock().dial();
                    state.phase = Phase::Dialing(dialing.clone(), deadline);
                    (state.generation, dialing, deadline)
                }
            }
        };
        let timed_out = |_| ConnectError::Dial(Arc::new(io::ErrorKind::TimedOut.into()));
        let dialed = timeout_at(deadline, dialing).await.map_err(timed_out)?;
        dialed.map(|sender| (generation, sender))
    }

    /// Starts a connection attempt in a separate task, so that a caller with a short timeout does
    /// not cancel the attempt for other callers.
    fn start_dial(self: &Arc<Self>, generation: u64, address: &str) -> Dialing {
        let dialing = self.dialer.dial(address);
        let (link, runtime) = (Arc::clone(self), self.runtime.clone());
        let ping_timeout = self.lane.ping_timeout(*self.settings.limits.lock());
        let task = self.runtime.spawn(async move {
            let result = connect(dialing, ping_timeout, &runtime).await;
            link.dialed(generation, &result);
            result
        });
        task.map(|result| {
            result.unwrap_or_else(|_| {
                let stopped = io::Error::other("the runtime has shut down");
                Err(ConnectError::Dial(Arc::new(stopped)))
            })
        })
        .boxed()
        .shared()
    }

    fn dialed(&self, generation: u64, result: &Result<Sender, ConnectError>) {
        let mut state = self.state.lock();
        if state.generation != generation || !matches!(state.phase, Phase::Dialing(..)) {
            return;
        }
        state.dial_error = result.as_ref().err().cloned();
        match result {
            Ok(sender) => state.phase = Phase::Ready(sender.clone()),
            Err(error) => {
                state.phase = Phase::Idle;
                let is_first = state.backoff == BACKOFF_MIN;
                state.increase_backoff();
                let address = &state.address;
                // An unreachable peer is retried several times per second, so log only the first
                // failure at debug level.
                if is_first {
                    tracing::debug!(address, %error, "could not connect to a peer");
                } else {
                    let backoff_ms = state.backoff.as_millis();
                    tracing::trace!(address, %error, backoff_ms, "could not reconnect to a peer");
                }
            }
        }
    }
}

impl State {
    fn increase_backoff(&mut self) {
        self.not_before = Some(Instant::now() + self.backoff);
        self.backoff = (self.backoff * 2).min(BACKOFF_MAX);
    }
}

impl fmt::Debug for Link {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let state = self.state.lock();
        f.debug_struct("Link")
            .field("address", &state.address)
            .field("generation", &state.generation)
            .finish_non_exhaustive()
    }
}

async fn connect(
    dialing: BoxFuture<'static, io::Result<dialer::BoxedIo>>,
    ping_timeout: Duration,
    runtime: &Handle,
) -> Result<Sender, ConnectError> {
    let dial_error = |error| ConnectError::Dial(Arc::new(error));
    let io = dialer::dial(dialing, DIAL_TIMEOUT)
        .await
        .map_err(dial_error)?;
    let (sender, connection) = Builder::new(HandleExecutor(runtime.clone()))
        .timer(TokioTimer::new())
        .initial_stream_window_size(STREAM_WINDOW_BYTES)
        .max_frame_size(FRAME_BYTES_MAX)
        .initial_connection_window_size(CONNECTION_WINDOW_BYTES)
        .keep_alive_interval(PING_INTERVAL)
        .keep_alive_timeout(ping_timeout)
        // In a large cluster, pings on idle connections would outnumber all other messages.
        .keep_alive_while_idle(false)
        .handshake(TokioIo::new(CoalescingIo::new(io)))
        .await
        .map_err(|error| dial_error(io::Error::other(error)))?;
    // The task exits when the peer closes the connection, a ping times out or all senders are
    // dropped.
    runtime.spawn(async move {
        if let Err(error) = connection.await {
            tracing::debug!(%error, "outgoing peer connection closed");
        }
    });
    Ok(sender)
}
