//! Holds back requests so that they can join the batch of the next send.
//!
//! This only pays if a send is due soon, so requests are held only while sends arrive steadily.

use std::time::Duration;

use tokio::time::Instant;

/// Sends count as steady if they are at most this far apart. No request is held for longer.
const GAP_MAX: Duration = Duration::from_millis(20);
/// Number of steady sends after which requests are held. A client may be waiting for its delete
/// before it sends again, and this limits how often such a client is delayed.
const STREAK_MIN: u32 = 64;
const REQUESTS_MAX: usize = 32;

#[derive(Debug)]
pub(super) struct HeldRequests<R> {
    requests: Vec<R>,
    /// The time by which the next send is expected.
    deadline: Instant,
    streak: u32,
}

impl<R> HeldRequests<R> {
    pub(crate) fn new(now: Instant) -> Self {
        HeldRequests {
            requests: Vec::new(),
            deadline: now,
            streak: 0,
        }
    }

    /// Holds `request`, and returns the time at which the caller must call
    /// [`take_overdue`](Self::take_overdue). Returns the request if no send is due.
    pub(super) fn hold(&mut self, request: R, now: Instant) -> Result<Instant, R> {
        if self.streak < STREAK_MIN || now >= self.deadline || self.requests.len() >= REQUESTS_MAX {
            return Err(request);
        }
        self.requests.push(request);
        Ok(self.deadline)
    }

    /// Records a send, and returns the requests that should accompany it.
    pub(super) fn take_for_send(&mut self, now: Instant) -> Vec<R> {
        self.streak = match now < self.deadline {
            true => self.streak.saturating_add(1),
            false => 0,
        };
        self.deadline = now + GAP_MAX;
        std::mem::take(&mut self.requests)
    }

    /// Returns the requests that are held until `deadline`, unless a send has taken them.
    pub(super) fn take_overdue(&mut self, deadline: Instant) -> Vec<R> {
        match deadline == self.deadline {
            true => std::mem::take(&mut self.requests),
            false => Vec::new(),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn after_steady_sends() -> (HeldRequests<char>, Instant) {
        let mut now = Instant::now();
        let mut held = HeldRequests::new(now);
        for _ in 0..=STREAK_MIN {
            now += GAP_MAX / 2;
            assert_eq!(held.hold('a', now), Err('a'));
            held.take_for_send(now);
        }
        (held, now)
    }

    #[test]
    fn the_next_send_takes_the_held_requests() {
        let (mut held, now) = after_steady_sends();
        assert_eq!(held.hold('a', now), Ok(now + GAP_MAX));
        assert_eq!(held.take_for_send(now + GAP_MAX / 2), ['a']);
        assert!(held.hold('b', now + GAP_MAX / 2).is_ok());
        assert!(held.take_overdue(now + GAP_MAX).is_empty());
    }

    #[test]
    fn a_late_send_stops_the_holding() {
        let (mut held, now) = after_steady_sends();
        let deadline = now + GAP_MAX;
        assert_eq!(held.hold('a', now), Ok(deadline));
        assert_eq!(held.take_overdue(deadline), ['a']);
        assert_eq!(held.hold('b', deadline), Err('b'));
        held.take_for_send(deadline);
        assert_eq!(held.hold('c', deadline), Err('c'));
    }
}
