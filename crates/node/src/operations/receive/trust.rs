//! Decides how long a long poll relies on the local readiness indexes before it queries the
//! leaders.
//!
//! A follower's index is normally only slightly behind the leader's. Waiting for the index to be
//! updated is then faster than querying the leader. A query is needed only if the follower is far
//! behind.

use std::time::Duration;

use parking_lot::Mutex;
use tokio::time::Instant;

const INITIAL_WAIT: Duration = Duration::from_millis(100);
/// If a leader returns a message that the local readiness indexes did not show, we stop relying on
/// the indexes for this long. During that time, polls query the leaders immediately.
const DISTRUST_PERIOD: Duration = Duration::from_secs(1);

#[derive(Debug, Default)]
pub(crate) struct ReadinessTrust {
    missed_at: Mutex<Option<Instant>>,
}

impl ReadinessTrust {
    /// Returns the time at which a poll that starts at `now` should query the leaders, or `None` if
    /// it should query them immediately.
    pub(super) fn query_at(&self, now: Instant) -> Option<Instant> {
        let is_trusted = self
            .missed_at
            .lock()
            .is_none_or(|at| at + DISTRUST_PERIOD <= now);
        is_trusted.then_some(now + INITIAL_WAIT)
    }

    /// Records that a leader has returned a message of the given age, which the local readiness indexes
    /// did not show. A young message proves nothing, because followers always learn of it a bit later.
    pub(super) fn record_miss(&self, age: Duration, now: Instant) {
        if age >= INITIAL_WAIT {
            *self.missed_at.lock() = Some(now);
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn polls_query_leaders_immediately_after_a_miss() {
        let (trust, now) = (ReadinessTrust::default(), Instant::now());
        trust.record_miss(INITIAL_WAIT / 2, now);
        assert_eq!(trust.query_at(now), Some(now + INITIAL_WAIT));
        trust.record_miss(INITIAL_WAIT, now);
        assert_eq!(trust.query_at(now + DISTRUST_PERIOD / 2), None);
        assert_eq!(
            trust.query_at(now + DISTRUST_PERIOD),
            Some(now + DISTRUST_PERIOD + INITIAL_WAIT)
        );
    }
}
