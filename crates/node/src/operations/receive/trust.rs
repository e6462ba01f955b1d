//! Decides how long a long poll relies on the local readiness indexes before it queries the
//! leaders.
//!
//! A follower's index normally lags only slightly, and wakes the poll sooner than a query to the
//! leader would return. The query is needed only if the replica is far behind.

use std::time::Duration;

use parking_lot::Mutex;
use tokio::time::Instant;

const TRUST: Duration = Duration::from_millis(100);
/// Time for which polls query the leaders immediately after the local indexes have missed a
/// message.
const DOUBT: Duration = Duration::from_secs(1);

#[derive(Debug, Default)]
pub(crate) struct ReadinessTrust {
    missed_at: Mutex<Option<Instant>>,
}

impl ReadinessTrust {
    /// Returns the time at which a poll that starts at `now` should query the leaders, or `None` if
    /// it should query them immediately.
    pub(super) fn ask_at(&self, now: Instant) -> Option<Instant> {
        let is_trusted = self.missed_at.lock().is_none_or(|at| at + DOUBT <= now);
        is_trusted.then_some(now + TRUST)
    }

    /// Records that a leader had a message that the local readiness indexes did not show.
    pub(super) fn missed(&self, now: Instant) {
        *self.missed_at.lock() = Some(now);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn polls_ask_at_once_for_a_while_after_a_miss() {
        let (trust, now) = (ReadinessTrust::default(), Instant::now());
        assert_eq!(trust.ask_at(now), Some(now + TRUST));
        trust.missed(now);
        assert_eq!(trust.ask_at(now + DOUBT / 2), None);
        assert_eq!(trust.ask_at(now + DOUBT), Some(now + DOUBT + TRUST));
    }
}
