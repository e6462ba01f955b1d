//! Flow control, which decides when a job may start its next batch.
//!
//! The concurrency limit rises by one after each successful call and is halved after a failure. If
//! the function is unavailable, the job also pauses for a time that doubles with each attempt.

use std::time::Duration;

use tokio::time::Instant;

/// Maximum number of concurrent receives for one job.
const RECEIVES_MAX: u32 = 8;

/// The first and the longest pause after the function was unavailable.
const UNAVAILABLE: (Duration, Duration) = (Duration::from_millis(100), Duration::from_secs(30));
/// The first and the longest pause after a receive that failed.
const FAILED_RECEIVE: (Duration, Duration) = (Duration::from_millis(50), Duration::from_secs(1));
/// The first and the longest pause after a receive that unexpectedly found nothing, for example
/// because another consumer was faster.
const EMPTY_RECEIVE: (Duration, Duration) = (Duration::from_millis(1), Duration::from_millis(100));

/// The effect of a call on the concurrency limit.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Feedback {
    Success,
    /// The call failed, but the job should keep its pace.
    Neutral,
    Error,
    Unavailable {
        retry_after: Option<Duration>,
    },
}

/// The result of receiving a batch.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Yield {
    /// The batch is full, so more messages are probably waiting.
    Full,
    Partial,
    Empty,
    Failed,
}

#[derive(Clone, Copy, Debug)]
pub(crate) struct Concurrency {
    pub(crate) initial: u32,
    pub(crate) max: u32,
}

impl Concurrency {
    /// Returns limits that start at five concurrent calls, as Lambda's do.
    pub(crate) fn rising_to(max: u32) -> Concurrency {
        Concurrency {
            initial: max.min(5),
            max,
        }
    }
}

#[derive(Debug)]
pub(super) struct Flow {
    /// The number of batches that are being received or processed, and its limits.
    running: u32,
    limit: u32,
    limit_max: u32,
    /// The number of batches that are being received, and its limits.
    receiving: u32,
    receive_limit: u32,
    receive_limit_max: u32,
    /// The number of consecutive receives that returned nothing, and the end of the pause for them.
    misses: u32,
    receive_at: Instant,
    /// The number of consecutive pauses for an unavailable function, and the end of the last one.
    pauses: u32,
    call_at: Instant,
    /// When the current pause began. Calls that started earlier do not extend it.
    paused_at: Option<Instant>,
}

impl Flow {
    /// `fills_gradually` indicates that the job has a batching window. Such a job receives one batch
    /// at a time, because several would compete for messages and none would fill up.
    pub(super) fn new(concurrency: Concurrency, fills_gradually: bool, now: Instant) -> Flow {
        Flow {
            running: 0,
            limit: concurrency.initial,
            limit_max: concurrency.max,
            receiving: 0,
            receive_limit: 1,
            receive_limit_max: if fills_gradually { 1 } else { RECEIVES_MAX },
            misses: 0,
            receive_at: now,
            pauses: 0,
            call_at: now,
            paused_at: None,
        }
    }

    /// Starts over with the limits of `new`, but still counts the batches in progress.
    pub(super) fn restart(&mut self, new: Flow) {
        *self = Flow {
            running: self.running,
            receiving: self.receiving,
            ..new
        };
    }

    /// Returns the earliest time at which the next batch may start, or `None` if a limit has been
    /// reached.
    pub(super) fn next_start(&self) -> Option<Instant> {
        let has_capacity = self.running < self.limit && self.receiving < self.receive_limit;
        has_capacity.then_some(self.receive_at.max(self.call_at))
    }

    pub(super) fn is_idle(&self) -> bool {
        self.running == 0
    }

    pub(super) fn start(&mut self) {
        self.running += 1;
        self.receiving += 1;
    }

    pub(super) fn received(&mut self, found: Yield, now: Instant) {
        self.receiving -= 1;
        self.receive_limit = match found {
            Yield::Full => (self.receive_limit + 1).min(self.receive_limit_max),
            _ => 1,
        };
        match found {
            Yield::Full | Yield::Partial => (self.misses, self.receive_at) = (0, now),
            // When a backlog runs out, all concurrent receives miss. Count only the last of them.
            Yield::Empty if self.receiving > 0 => {}
            Yield::Empty | Yield::Failed => {
                let pause = match (found, self.misses) {
                    (Yield::Failed, misses) => doubled(FAILED_RECEIVE, misses),
                    // A single miss is normal, because a follower learns of a receive with a delay.
                    (_, 0) => Duration::ZERO,
                    (_, misses) => doubled(EMPTY_RECEIVE, misses - 1),
                };
                (self.misses, self.receive_at) = (self.misses.saturating_add(1), now + pause);
            }
        }
    }

    /// Adjusts the limit after a call whose batch started at `started_at`.
    pub(super) fn called(&mut self, feedback: Feedback, started_at: Instant, now: Instant) {
        self.limit = match feedback {
            Feedback::Success => (self.limit + 1).min(self.limit_max),
            Feedback::Neutral => self.limit,
            Feedback::Unavailable { .. } if self.pauses > 0 => 1,
            Feedback::Error | Feedback::Unavailable { .. } => (self.limit / 2).max(1),
        };
        match feedback {
            Feedback::Unavailable { .. } if self.paused_at.is_some_and(|at| started_at <= at) => {}
            Feedback::Unavailable { retry_after } => {
                let requested = retry_after.unwrap_or_default().min(UNAVAILABLE.1);
                self.call_at = now + doubled(UNAVAILABLE, self.pauses).max(requested);
                (self.pauses, self.paused_at) = (self.pauses.saturating_add(1), Some(now));
            }
            _ => self.pauses = 0,
        }
    }

    pub(super) fn finish(&mut self) {
        self.running -= 1;
    }
}

fn doubled((first, longest): (Duration, Duration), times: u32) -> Duration {
    longest.min(first.saturating_mul(2_u32.saturating_pow(times)))
}

#[cfg(test)]
mod tests {
    #![allow(clippy::unwrap_used)]

    use super::*;

    const UNAVAILABLE: Feedback = Feedback::Unavailable { retry_after: None };

    #[test]
    fn the_limit_rises_with_successes_and_is_halved_by_errors() {
        let now = Instant::now();
        let mut flow = Flow::new(Concurrency::rising_to(8), false, now);
        let (success, error) = (Feedback::Success, Feedback::Error);
        let calls = [
            success,
            success,
            success,
            success,
            Feedback::Neutral,
            error,
            error,
            error,
            error,
        ];
        let limits = calls.map(|feedback| {
            flow.called(feedback, now, now);
            flow.limit
        });
        assert_eq!(limits, [6, 7, 8, 8, 8, 4, 2, 1, 1]);
    }

    #[test]
    fn an_unavailable_function_is_probed_at_growing_intervals() {
        let mut now = Instant::now();
        let mut flow = Flow::new(Concurrency::rising_to(100), false, now);
        let pauses = [(); 11].map(|()| {
            flow.called(UNAVAILABLE, now, now);
            let before = std::mem::replace(&mut now, flow.next_start().unwrap());
            (now - before).as_millis()
        });
        assert_eq!(
            pauses,
            [
                100, 200, 400, 800, 1_600, 3_200, 6_400, 12_800, 25_600, 30_000, 30_000
            ]
        );
        assert_eq!(flow.limit, 1);
        flow.called(Feedback::Success, now, now);
        flow.called(UNAVAILABLE, now, now);
        assert_eq!(flow.next_start(), Some(now + Duration::from_millis(100)));
    }

    #[test]
    fn concurrent_failures_cause_a_single_pause() {
        let started_at = Instant::now();
        let now = started_at + Duration::from_millis(1);
        let mut flow = Flow::new(Concurrency::rising_to(100), false, started_at);
        (0..20).for_each(|_| flow.called(UNAVAILABLE, started_at, now));
        assert_eq!(flow.next_start(), Some(now + Duration::from_millis(100)));
    }

    #[test]
    fn receives_overlap_only_while_there_is_a_backlog() {
        let now = Instant::now();
        let mut flow = Flow::new(Concurrency::rising_to(100), false, now);
        flow.start();
        assert_eq!(flow.next_start(), None);
        flow.received(Yield::Full, now);
        flow.start();
        assert_eq!(flow.next_start(), Some(now));
        flow.start();
        flow.received(Yield::Partial, now);
        assert_eq!(flow.next_start(), None);
    }
}
