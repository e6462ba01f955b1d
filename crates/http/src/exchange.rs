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
use std::sync::{Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use tokio::sync::OwnedSemaphorePermit;
use tokio::time::Instant;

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
    pub(super) permit: Option<OwnedSemaphorePermit>,
}

impl fmt::Debug for Outgoing {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Outgoing")
            .field("permit", &self.permit)
            .finish_non_exhaustive()
    }
}

#[derive(Debug)]
pub(super) struct Exchange {
    state: Mutex<State>,
    idle_timeout: Duration,
    head_timeout: Duration,
}

#[derive(Debug)]
struct State {
    phase: Phase,
    /// Until when the client must have sent what the phase waits for.
    deadline: Option<Instant>,
    /// Bytes of this connection that the kernel took.
    written_bytes: u64,
    outgoing: Vec<(Outgoing, u64)>,
}

impl Exchange {
    pub(super) fn new(idle_timeout: Duration, head_timeout: Duration) -> Exchange {
        let state = State {
            phase: Phase::Idle,
            deadline: Some(Instant::now() + idle_timeout),
            written_bytes: 0,
            outgoing: Vec::new(),
        };
        Exchange {
            state: Mutex::new(state),
            idle_timeout,
            head_timeout,
        }
    }

    fn state(&self) -> MutexGuard<'_, State> {
        // Every change below is complete whatever panicked.
        self.state.lock().unwrap_or_else(PoisonError::into_inner)
    }

    // The handler's side.

    pub(super) fn wait_for_body(&self, at_most: Duration) {
        let mut state = self.state();
        state.phase = Phase::Body;
        state.deadline = Some(Instant::now() + at_most);
    }

    pub(super) fn handle(&self) {
        let mut state = self.state();
        state.phase = Phase::Handling;
        state.deadline = None;
    }

    pub(super) fn answer(&self) {
        let mut state = self.state();
        state.phase = Phase::Answering;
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

    pub(super) fn received(&self) {
        let mut state = self.state();
        if state.phase == Phase::Idle {
            state.phase = Phase::Head;
            state.deadline = Some(Instant::now() + self.head_timeout);
        }
    }

    pub(super) fn wrote(&self, bytes: usize) {
        self.state().written_bytes += bytes as u64;
    }

    /// Notes that hyper has nothing more to write. If the connection is idle from now on, returns its
    /// deadline.
    pub(super) fn flushed(&self) -> Option<Instant> {
        let mut state = self.state();
        let mut silent_until = None;
        if state.phase == Phase::Answering {
            silent_until = Some(Instant::now() + self.idle_timeout);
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
            drop(outgoing.permit);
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
                permit: None,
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
