//! Detects that this process was paused, for example while its virtual machine was migrated.

use std::time::Duration;

use tokio::time::Instant;

use super::POLL_INTERVAL;

/// A longer gap between two observations means that a periodic tick was missed.
const GAP_MAX: Duration = POLL_INTERVAL.saturating_mul(2);

#[derive(Debug, Default)]
pub(super) struct Pauses {
    /// The last time at which the process was known to run, or `None` until the next tick.
    running_at: Option<Instant>,
    resumed_at: Option<Instant>,
}

impl Pauses {
    /// Must be called once per [`POLL_INTERVAL`].
    pub(super) fn tick(&mut self, now: Instant) {
        self.resumed_at(now);
        self.running_at = Some(now);
    }

    /// Returns the end of the last pause. This also detects a pause, because a request may run before
    /// the first tick that follows it.
    pub(super) fn resumed_at(&mut self, now: Instant) -> Option<Instant> {
        if self.running_at.is_some_and(|at| now > at + GAP_MAX) {
            // The ticks end at shutdown, which must not count as an endless series of pauses.
            (self.running_at, self.resumed_at) = (None, Some(now));
        }
        self.resumed_at
    }
}
