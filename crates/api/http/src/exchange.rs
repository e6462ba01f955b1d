//! Per-connection state that is shared between the [handler](super::Handler) and the
//! [stream](super::guarded_stream::GuardedStream).
//!
//! The handler works with requests and responses, while the stream works with bytes and timers.
//! hyper sits between the two, so they cannot communicate directly.
//!
//! The handler sets the connection's phase, which determines how long the stream waits for the
//! client. The handler can also register a callback, which the stream runs once the whole response
//! has been written to the socket.
//!
//! Invariants:
//!
//! 1. A response is considered sent when two conditions hold. First, hyper has flushed the stream,
//!    which it does only when its buffer is empty. Second, the number of bytes written since the
//!    response was queued is at least the size of its body.
//! 2. If a response is never sent, its callback and its memory lease are dropped with the
//!    connection.
//! 3. Neither [`OnSent`] callbacks nor destructors run while the lock is held.

use std::fmt;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Mutex, MutexGuard, PoisonError};
use std::task::{Poll, Waker};
use std::time::Duration;

use squorum_types::{Claimant, Interrupt};
use tokio::time::Instant;

use super::eviction::{Candidate, Resource, Standing};
use super::limits::Limits;
use super::memory::Lease;

/// When the server needs a connection slot, it evicts connections sooner if they have not yet
/// completed a successful request. Their grace period is divided by this value.
const NEW_CONNECTION_GRACE_DIVISOR: u32 = 4;
/// The grace period is multiplied by this value for a request that has been asked to finish early.
const HANDLING_GRACE_FACTOR: u32 = 3;
/// A request that holds no more memory than this is not interrupted for its memory.
const NEGLIGIBLE_BYTES: usize = 4096;

/// The stage of request processing that a connection is in.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Phase {
    /// Waiting for the first byte of a request.
    Idle,
    /// Reading the request line and headers.
    Head,
    /// Reading the request body.
    Body,
    /// Waiting for the handler to produce a response.
    Handling,
    /// Delaying the response to a rejected request.
    Delayed,
    /// Writing the response to the socket.
    Responding,
}

/// A callback that runs once the whole response has been written to the socket.
pub type OnSent = Box<dyn FnOnce() + Send>;

/// The callback and the memory that belong to a response until it has been completely sent.
#[derive(Default)]
pub(super) struct Outgoing {
    pub(super) on_sent: Option<OnSent>,
    /// The memory reserved for the response body. This is empty for small responses.
    pub(super) lease: Lease,
}

impl fmt::Debug for Outgoing {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Outgoing")
            .field("lease", &self.lease)
            .finish_non_exhaustive()
    }
}

#[derive(Debug)]
pub(super) struct Exchange {
    state: Mutex<State>,
    idle_timeout: Duration,
    head_timeout: Duration,
    is_established: AtomicBool,
    /// Whether the connection is using more memory than it was able to reserve. If so, it is closed
    /// after the current response.
    is_overdrawn: AtomicBool,
    /// Mirrors whether `State::eviction` is set, so that we can check for an eviction without
    /// taking the lock.
    is_eviction_requested: AtomicBool,
    /// Raised when the connection must close after its next response.
    pub(super) interrupt: Interrupt,
}

#[derive(Debug)]
struct State {
    phase: Phase,
    /// The time by which the client must send the data that we are waiting for.
    deadline: Option<Instant>,
    /// Total number of bytes written to the socket.
    written_bytes: u64,
    outgoing: Vec<(Outgoing, u64)>,
    /// The caller of the latest request that had a known one, and otherwise the client's network.
    claimant: Claimant,
    asked_to_yield_at: Option<Instant>,
    /// The time at which the connection started waiting. This is reset when the connection becomes
    /// idle and when a request begins.
    since: Instant,
    /// The time at which writing to the socket first blocked. This is cleared when the stream is
    /// flushed.
    blocked_since: Option<Instant>,
    head_bytes: usize,
    /// The number of bytes that the connection has reserved for the request body and for its read
    /// and write buffers.
    body_bytes: usize,
    read_buffer_bytes: usize,
    write_buffer_bytes: usize,
    /// Set when the connection has been chosen for eviction. The tuple contains the resource to
    /// free and the time at which the connection started waiting. We use that time to detect
    /// whether the connection has made progress since it was chosen.
    eviction: Option<(Resource, Instant)>,
    task: Option<Waker>,
}

impl State {
    fn waiting_since(&self) -> Instant {
        self.blocked_since.unwrap_or(self.since)
    }

    fn large_response_bytes(&self) -> usize {
        self.outgoing.iter().map(|(it, _)| it.lease.bytes()).sum()
    }
}

impl Exchange {
    pub(super) fn new(idle_timeout: Duration, head_timeout: Duration) -> Exchange {
        let now = Instant::now();
        let state = State {
            phase: Phase::Idle,
            deadline: Some(now + idle_timeout),
            written_bytes: 0,
            outgoing: Vec::new(),
            claimant: Claimant::default(),
            asked_to_yield_at: None,
            since: now,
            blocked_since: None,
            head_bytes: 0,
            body_bytes: 0,
            read_buffer_bytes: 0,
            write_buffer_bytes: 0,
            eviction: None,
            task: None,
        };
        Exchange {
            state: Mutex::new(state),
            idle_timeout,
            head_timeout,
            is_established: AtomicBool::new(false),
            is_overdrawn: AtomicBool::new(false),
            is_eviction_requested: AtomicBool::new(false),
            interrupt: Interrupt::default(),
        }
    }

    fn state(&self) -> MutexGuard<'_, State> {
        // Poisoning can be ignored, because a panic cannot leave the state partially updated.
        self.state.lock().unwrap_or_else(PoisonError::into_inner)
    }

    // Methods called by the server.

    pub(super) fn claimant(&self) -> Claimant {
        self.state().claimant
    }

    pub(super) fn set_claimant(&self, claimant: Claimant) {
        self.state().claimant = claimant;
    }

    /// Starts the idle timeout for the first request. This is called once the PROXY header has been
    /// read and the TLS handshake has completed.
    pub(super) fn open(&self, idle_timeout: Duration) {
        let mut state = self.state();
        state.since = Instant::now();
        state.deadline = Some(state.since + idle_timeout);
    }

    /// Returns the information needed to decide whether to evict this connection. Returns `None` if
    /// the connection is not using the resource.
    pub(super) fn candidate(
        &self,
        resource: Resource,
        limits: &Limits,
        now: Instant,
    ) -> Option<Candidate> {
        let state = self.state();
        let is_established = self.is_established.load(Ordering::Relaxed);
        let is_busy = matches!(state.phase, Phase::Handling | Phase::Responding)
            && state.blocked_since.is_none();
        let amount = match resource {
            Resource::Slot => 1,
            Resource::RequestMemory => state.body_bytes + state.read_buffer_bytes,
            Resource::ResponseMemory if is_busy => 0,
            Resource::ResponseMemory => state.large_response_bytes() + state.write_buffer_bytes,
        };
        let mut waiting_since = state.waiting_since();
        let grace = match (resource, state.asked_to_yield_at) {
            (Resource::RequestMemory, _) if is_busy && amount <= NEGLIGIBLE_BYTES => return None,
            (_, None) if is_busy => None,
            (_, Some(asked_at)) if is_busy => {
                waiting_since = waiting_since.max(asked_at);
                Some(limits.eviction_grace * HANDLING_GRACE_FACTOR)
            }
            (Resource::Slot, _) if !is_established => {
                Some(limits.eviction_grace / NEW_CONNECTION_GRACE_DIVISOR)
            }
            _ => Some(limits.eviction_grace),
        };
        (amount > 0).then(|| Candidate {
            claimant: state.claimant,
            amount,
            waiting_since,
            standing: match grace {
                None => Standing::Busy,
                Some(grace) if now >= waiting_since + grace => Standing::Overdue,
                Some(_) => Standing::InGrace,
            },
            is_established,
        })
    }

    /// Ends the wait of a long poll, and makes the connection close after its next response. Unlike
    /// an eviction, this cannot fail a request that the client is just sending.
    pub(super) fn ask_to_yield(&self, now: Instant) {
        self.state().asked_to_yield_at.get_or_insert(now);
        self.interrupt.raise();
    }

    /// Asks the connection to close. The request is ignored if the connection has made progress
    /// since it started waiting at `waiting_since`.
    pub(super) fn evict(&self, resource: Resource, waiting_since: Instant) {
        let mut state = self.state();
        state.eviction = Some((resource, waiting_since));
        self.is_eviction_requested.store(true, Ordering::Release);
        let task = state.task.clone();
        drop(state);
        if let Some(task) = task {
            task.wake();
        }
    }

    /// Waits until the connection is evicted.
    ///
    /// The connection's task must poll the socket before it polls this future. Otherwise, the
    /// connection could be closed even though a new request has just arrived.
    pub(super) async fn evicted(&self, limits: &Limits) -> Resource {
        let task = std::future::poll_fn(|cx| Poll::Ready(cx.waker().clone())).await;
        self.state().task = Some(task);
        let poll = |_: &mut std::task::Context<'_>| {
            if !self.is_eviction_requested.load(Ordering::Acquire) {
                return Poll::Pending;
            }
            let mut state = self.state();
            self.is_eviction_requested.store(false, Ordering::Relaxed);
            let eviction = state.eviction.take();
            drop(state);
            let still_waits = |(resource, since): &(Resource, Instant)| {
                let candidate = self.candidate(*resource, limits, Instant::now());
                candidate.is_some_and(|it| {
                    it.standing == Standing::Overdue && it.waiting_since == *since
                })
            };
            let eviction = eviction.filter(still_waits);
            eviction.map_or(Poll::Pending, |(resource, _)| Poll::Ready(resource))
        };
        std::future::poll_fn(poll).await
    }

    // Methods called on behalf of the handler.

    pub(super) fn set_established(&self) {
        self.is_established.store(true, Ordering::Relaxed);
    }

    pub(super) fn is_overdrawn(&self) -> bool {
        self.is_overdrawn.load(Ordering::Relaxed)
    }

    pub(super) fn set_body_bytes(&self, bytes: usize) {
        self.state().body_bytes = bytes;
    }

    pub(super) fn delay(&self) {
        let mut state = self.state();
        (state.phase, state.body_bytes) = (Phase::Delayed, 0);
    }

    pub(super) fn wait_for_body(&self, at_most: Duration) {
        let mut state = self.state();
        state.phase = Phase::Body;
        state.deadline = Some(Instant::now() + at_most);
    }

    pub(super) fn handle(&self, body_bytes: usize) {
        let mut state = self.state();
        state.body_bytes = body_bytes;
        state.phase = Phase::Handling;
        state.deadline = None;
    }

    pub(super) fn start_response(&self) {
        let mut state = self.state();
        state.phase = Phase::Responding;
        state.body_bytes = 0;
        state.deadline = None;
    }

    /// Records that a response body of the given size has been added to hyper's write buffer.
    pub(super) fn enqueue_response(&self, outgoing: Outgoing, bytes: u64) {
        let mut state = self.state();
        let written_bytes_min = state.written_bytes + bytes;
        state.outgoing.push((outgoing, written_bytes_min));
    }

    // Methods called by the stream.

    pub(super) fn phase_and_deadline(&self) -> (Phase, Option<Instant>) {
        let state = self.state();
        (state.phase, state.deadline)
    }

    /// Records that `bytes` bytes have been read from the socket.
    ///
    /// If we are still reading the request's headers, returns the number of header bytes that were
    /// read before this call. Otherwise, returns 0.
    pub(super) fn received(&self, bytes: usize) -> usize {
        let mut state = self.state();
        if state.phase == Phase::Idle {
            (state.phase, state.since, state.head_bytes) = (Phase::Head, Instant::now(), 0);
            state.deadline = Some(state.since + self.head_timeout);
        }
        if state.phase != Phase::Head {
            return 0;
        }
        state.head_bytes += bytes;
        state.head_bytes - bytes
    }

    pub(super) fn set_read_buffer_bytes(&self, bytes: usize) {
        self.state().read_buffer_bytes = bytes;
    }

    pub(super) fn set_overdrawn(&self) {
        self.is_overdrawn.store(true, Ordering::Relaxed);
    }

    /// Records that a write to the socket would block, and returns the number of bytes of memory
    /// that the caller must reserve for the unsent data. Returns 0 for a large response, because
    /// memory for large responses is reserved in advance.
    pub(super) fn blocked(&self, bytes: usize) -> usize {
        let mut state = self.state();
        state.blocked_since.get_or_insert_with(Instant::now);
        let bytes = match state.large_response_bytes() {
            0 => bytes,
            _ => 0,
        };
        state.write_buffer_bytes = state.write_buffer_bytes.max(bytes);
        bytes
    }

    /// Returns `true` if a response that is being written has a callback.
    pub(super) fn reports_sending(&self) -> bool {
        let state = self.state();
        state.outgoing.iter().any(|(it, _)| it.on_sent.is_some())
    }

    pub(super) fn wrote(&self, bytes: usize) {
        self.state().written_bytes += bytes as u64;
    }

    /// Records that hyper has flushed its buffer, and runs the callbacks of completed responses.
    /// Returns the idle deadline if the connection has become idle.
    pub(super) fn flushed(&self) -> Option<Instant> {
        let mut state = self.state();
        (state.blocked_since, state.write_buffer_bytes) = (None, 0);
        let mut idle_deadline = None;
        if state.phase == Phase::Responding {
            state.since = Instant::now();
            idle_deadline = Some(state.since + self.idle_timeout);
            state.phase = Phase::Idle;
            state.deadline = idle_deadline;
        }
        let written_bytes = state.written_bytes;
        let arrived = |(_, written_bytes_min): &mut (_, u64)| *written_bytes_min <= written_bytes;
        let arrived: Vec<_> = state.outgoing.extract_if(.., arrived).collect();
        drop(state);
        for (outgoing, _) in arrived {
            if let Some(on_sent) = outgoing.on_sent {
                on_sent();
            }
            drop(outgoing.lease);
        }
        idle_deadline
    }
}

#[cfg(test)]
mod tests {
    use std::sync::Arc;
    use std::sync::atomic::{AtomicU32, Ordering};

    use super::*;

    #[tokio::test]
    async fn a_response_is_sent_once_it_is_flushed_and_fully_written() {
        let exchange = Exchange::new(Duration::ZERO, Duration::ZERO);
        let sent = Arc::new(AtomicU32::new(0));
        let outgoing = || {
            let sent = Arc::clone(&sent);
            let on_sent = Box::new(move || {
                sent.fetch_add(1, Ordering::SeqCst);
            });
            Outgoing {
                on_sent: Some(on_sent),
                lease: Lease::default(),
            }
        };
        exchange.wrote(1000);
        exchange.enqueue_response(outgoing(), 100);
        exchange.wrote(99);
        exchange.flushed();
        assert_eq!(
            sent.load(Ordering::SeqCst),
            0,
            "the last byte has not been written"
        );
        exchange.wrote(1);
        assert_eq!(
            sent.load(Ordering::SeqCst),
            0,
            "the stream has not been flushed"
        );
        exchange.flushed();
        assert_eq!(sent.load(Ordering::SeqCst), 1);
        exchange.enqueue_response(outgoing(), 100);
        exchange.wrote(99);
        drop(exchange);
        assert_eq!(
            (sent.load(Ordering::SeqCst), Arc::strong_count(&sent)),
            (1, 1)
        );
    }
}
