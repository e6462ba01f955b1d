//! What the two ends of a connection tell each other: the [handler](super::Handler), which knows requests and
//! responses, and the [stream](super::guarded_stream::GuardedStream), which knows bytes and time. hyper stands
//! between them and hides each from the other.
//!
//! The handler says in which phase the connection is, and the stream derives from it how long it may wait for the
//! client. The handler hands over what is to be done once the client has a response, and the stream does it once
//! the kernel has taken the whole response.
//!
//! Invariants:
//!
//! 1. A response counts as taken after hyper has flushed, which hyper does only with an empty buffer,
//!    and after the kernel has taken at least as many bytes as the response has, counted from when it
//!    was handed over.
//! 2. What waits for a response that is never taken is dropped with the connection.
//! 3. No [`OnTaken`] and no destructor runs under the lock.

use std::fmt;
use std::net::IpAddr;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Mutex, MutexGuard, PoisonError};
use std::task::{Poll, Waker};
use std::time::Duration;

use tokio::time::Instant;

use super::eviction::{Candidate, Resource};
use super::limits::{Limits, SMALL_BYTES};
use super::memory::Lease;

/// Until one of its requests has succeeded, a connection keeps its slot for this fraction of the
/// grace period.
const NEW_CONNECTION_GRACE_DIVISOR: u32 = 4;
/// A request that is being handled, such as a padded long poll, keeps a large body for this many
/// grace periods.
const HANDLING_GRACE_FACTOR: u32 = 3;

/// What a connection waits for.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Phase {
    /// The first byte of a request.
    Idle,
    /// The rest of its head.
    Head,
    /// Its body.
    Body,
    /// The handler.
    Handling,
    /// The end of a delay that the handler imposes on a rejected client.
    Delayed,
    /// The kernel to take the response.
    Answering,
}

/// Runs when the kernel has taken the whole response.
pub type OnTaken = Box<dyn FnOnce() + Send>;

/// A response on its way out.
#[derive(Default)]
pub(super) struct Outgoing {
    pub(super) on_taken: Option<OnTaken>,
    /// The response's share of the memory for large ones.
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
    /// Set if the connection uses memory that it could not lease, and must end after its response.
    is_overdrawn: AtomicBool,
    /// Set together with `State::eviction`, so that polling for it takes no lock.
    is_eviction_requested: AtomicBool,
}

#[derive(Debug)]
struct State {
    phase: Phase,
    /// Until when the client must have sent what the phase waits for.
    deadline: Option<Instant>,
    /// Bytes of this connection that the kernel took.
    written_bytes: u64,
    outgoing: Vec<(Outgoing, u64)>,
    network: Option<IpAddr>,
    /// When the connection became idle, when its request began, or when a large body was complete.
    since: Instant,
    /// When the kernel first refused bytes of the responses that are not flushed yet.
    blocked_since: Option<Instant>,
    head_bytes: usize,
    /// The sizes of the connection's leases.
    body_bytes: usize,
    read_buffer_bytes: usize,
    write_buffer_bytes: usize,
    /// The resource for which the connection should close, and the wait for which it was chosen.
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
            network: None,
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
        }
    }

    fn state(&self) -> MutexGuard<'_, State> {
        // Every change below is complete whatever panicked.
        self.state.lock().unwrap_or_else(PoisonError::into_inner)
    }

    // The server's side.

    pub(super) fn set_network(&self, network: Option<IpAddr>) {
        self.state().network = network;
    }

    /// Starts the wait for the first request, after the PROXY header and the TLS handshake.
    pub(super) fn open(&self, idle_timeout: Duration) {
        let mut state = self.state();
        state.since = Instant::now();
        state.deadline = Some(state.since + idle_timeout);
    }

    /// Returns `None` if the connection holds none of the resource, or does not wait for its client.
    pub(super) fn candidate(
        &self,
        resource: Resource,
        limits: &Limits,
        now: Instant,
    ) -> Option<Candidate> {
        let state = self.state();
        let is_established = self.is_established.load(Ordering::Relaxed);
        let is_busy = matches!(state.phase, Phase::Handling | Phase::Answering)
            && state.blocked_since.is_none();
        let grace = limits.eviction_grace;
        let request_bytes = state.body_bytes + state.read_buffer_bytes;
        let (amount, grace) = match resource {
            Resource::RequestMemory if is_busy && state.body_bytes > SMALL_BYTES => {
                (request_bytes, grace * HANDLING_GRACE_FACTOR)
            }
            _ if is_busy => return None,
            Resource::Slot if is_established => (1, grace),
            Resource::Slot => (1, grace / NEW_CONNECTION_GRACE_DIVISOR),
            Resource::RequestMemory => (request_bytes, grace),
            Resource::ResponseMemory => (
                state.large_response_bytes() + state.write_buffer_bytes,
                grace,
            ),
        };
        let waiting_since = state.waiting_since();
        (amount > 0).then(|| Candidate {
            network: state.network,
            amount,
            waiting_since,
            is_overdue: now.saturating_duration_since(waiting_since) >= grace,
            is_established,
        })
    }

    /// Asks the connection to close if it is still in the wait that began at `waiting_since`.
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

    /// Returns when the connection is evicted. The connection's own task must poll this after its
    /// IO, so that a request that has just arrived is served.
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
                candidate.is_some_and(|it| it.is_overdue && it.waiting_since == *since)
            };
            let eviction = eviction.filter(still_waits);
            eviction.map_or(Poll::Pending, |(resource, _)| Poll::Ready(resource))
        };
        std::future::poll_fn(poll).await
    }

    // The handler's side.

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
        if body_bytes > SMALL_BYTES {
            state.since = Instant::now();
        }
        state.phase = Phase::Handling;
        state.deadline = None;
    }

    pub(super) fn answer(&self) {
        let mut state = self.state();
        state.phase = Phase::Answering;
        state.body_bytes = 0;
        state.deadline = None;
    }

    /// A response's body of `bytes` has just gone into hyper's buffer.
    pub(super) fn hand_over(&self, outgoing: Outgoing, bytes: u64) {
        let mut state = self.state();
        let written_bytes_min = state.written_bytes + bytes;
        state.outgoing.push((outgoing, written_bytes_min));
    }

    // The stream's side.

    pub(super) fn phase_and_deadline(&self) -> (Phase, Option<Instant>) {
        let state = self.state();
        (state.phase, state.deadline)
    }

    /// Records a read. Returns how many bytes of an incomplete head were already in hyper's buffer.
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

    /// Records that the kernel does not take `bytes`. Returns how many of them have no lease as
    /// part of a large response.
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

    pub(super) fn wrote(&self, bytes: usize) {
        self.state().written_bytes += bytes as u64;
    }

    /// Notes that hyper has nothing more to write. If the connection is idle from now on, returns its
    /// deadline.
    pub(super) fn flushed(&self) -> Option<Instant> {
        let mut state = self.state();
        (state.blocked_since, state.write_buffer_bytes) = (None, 0);
        let mut silent_until = None;
        if state.phase == Phase::Answering {
            state.since = Instant::now();
            silent_until = Some(state.since + self.idle_timeout);
            state.phase = Phase::Idle;
            state.deadline = silent_until;
        }
        let written_bytes = state.written_bytes;
        let arrived = |(_, written_bytes_min): &mut (_, u64)| *written_bytes_min <= written_bytes;
        let arrived: Vec<_> = state.outgoing.extract_if(.., arrived).collect();
        drop(state);
        for (outgoing, _) in arrived {
            if let Some(on_taken) = outgoing.on_taken {
                on_taken();
            }
            drop(outgoing.lease);
        }
        silent_until
    }
}

#[cfg(test)]
mod tests {
    use std::sync::Arc;
    use std::sync::atomic::{AtomicU32, Ordering};

    use super::*;

    #[tokio::test]
    async fn a_response_is_taken_when_flushed_and_wholly_written() {
        let exchange = Exchange::new(Duration::ZERO, Duration::ZERO);
        let taken = Arc::new(AtomicU32::new(0));
        let outgoing = || {
            let taken = Arc::clone(&taken);
            let on_taken = Box::new(move || {
                taken.fetch_add(1, Ordering::SeqCst);
            });
            Outgoing {
                on_taken: Some(on_taken),
                lease: Lease::default(),
            }
        };
        exchange.wrote(1000);
        exchange.hand_over(outgoing(), 100);
        exchange.wrote(99);
        exchange.flushed();
        assert_eq!(taken.load(Ordering::SeqCst), 0, "a byte is missing");
        exchange.wrote(1);
        assert_eq!(taken.load(Ordering::SeqCst), 0, "not flushed");
        exchange.flushed();
        assert_eq!(taken.load(Ordering::SeqCst), 1);
        exchange.hand_over(outgoing(), 100);
        exchange.wrote(99);
        drop(exchange);
        assert_eq!(
            (taken.load(Ordering::SeqCst), Arc::strong_count(&taken)),
            (1, 1)
        );
    }
}
