//! Remembers whether the local readiness indexes have recently lagged far behind the leaders.

use std::time::Duration;

use parking_lot::Mutex;
use tokio::time::Instant;

use super::plan::FIRST_WAIT;

/// If a leader returns a message that the local readiness indexes did not show, we stop relying on
/// the indexes for this long. During that time, polls ask the leaders immediately.
const DISTRUST_PERIOD: Duration = Duration::from_secs(1);

#[derive(Debug, Default)]
pub(in crate::operations) struct ReadinessTrust {
    missed_at: Mutex<Option<Instant>>,
}

impl ReadinessTrust {
    pub(super) fn is_trusted(&self, now: Instant) -> bool {
        (self.missed_at.lock()).is_none_or(|at| at + DISTRUST_PERIOD <= now)
    }

    /// Records that a leader has returned a message of the given age, which the local readiness indexes
    /// did not show. A young message proves nothing, because followers always learn of it a bit later.
    pub(super) fn record_miss(&self, age: Duration, now: Instant) {
        if age >= FIRST_WAIT {
            *self.missed_at.lock() = Some(now);
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_an_old_message_suspends_the_trust() {
        let (trust, now) = (ReadinessTrust::default(), Instant::now());
        trust.record_miss(FIRST_WAIT / 2, now);
        assert!(trust.is_trusted(now));
        trust.record_miss(FIRST_WAIT, now);
        assert!(!trust.is_trusted(now + DISTRUST_PERIOD / 2));
        assert!(trust.is_trusted(now + DISTRUST_PERIOD));
    }
}
