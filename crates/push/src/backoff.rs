//! The schedule on which an unavailable function is tried again.

use std::time::Duration;

use tokio::time::Instant;

const PAUSE_MIN: Duration = Duration::from_millis(100);
pub(crate) const PAUSE_MAX: Duration = Duration::from_secs(30);

/// Tracks a pause that doubles each time a call finds the function unavailable.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Backoff {
    /// The number of pauses since the function last processed a call.
    pauses: u32,
    /// The start and the end of the most recent pause.
    paused_at: Option<Instant>,
    resumes_at: Instant,
}

impl Backoff {
    pub(crate) fn new(now: Instant) -> Backoff {
        Backoff {
            pauses: 0,
            paused_at: None,
            resumes_at: now,
        }
    }

    /// Returns the earliest time at which the next call may start.
    pub(crate) fn resumes_at(&self) -> Instant {
        self.resumes_at
    }

    /// Returns `true` if the function has not processed a call since it was last unavailable.
    pub(crate) fn is_probing(&self) -> bool {
        self.pauses > 0
    }

    /// Starts the next pause. A call that was already under way when the previous pause began does
    /// not start another one.
    pub(crate) fn pause(
        &mut self,
        retry_after: Option<Duration>,
        started_at: Instant,
        now: Instant,
    ) {
        if self.paused_at.is_some_and(|at| started_at <= at) {
            return;
        }
        let requested = retry_after.unwrap_or_default().min(PAUSE_MAX);
        self.resumes_at = now + doubled((PAUSE_MIN, PAUSE_MAX), self.pauses).max(requested);
        (self.pauses, self.paused_at) = (self.pauses.saturating_add(1), Some(now));
    }

    /// Records that the function has processed a call. A pause that has begun is not shortened.
    pub(crate) fn reset(&mut self) {
        self.pauses = 0;
    }
}

/// Doubles `first` the given number of times, up to `longest`.
pub(crate) fn doubled((first, longest): (Duration, Duration), times: u32) -> Duration {
    longest.min(first.saturating_mul(2_u32.saturating_pow(times)))
}
