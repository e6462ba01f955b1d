//! How long a long poll goes by this node's boards before it asks the leaders.
//!
//! A board is usually a moment behind its leader's, and wakes the poll before a leader could answer. Only
//! a replica that is far behind needs the question.

use std::time::Duration;

use parking_lot::Mutex;
use tokio::time::Instant;

const TRUST: Duration = Duration::from_millis(100);
/// Polls ask at once for so long after the boards have missed a message.
const DOUBT: Duration = Duration::from_secs(1);

#[derive(Debug, Default)]
pub(crate) struct ReadinessTrust {
    missed_at: Mutex<Option<Instant>>,
}

impl ReadinessTrust {
    /// When a poll that begins `now` asks the leaders. `None`: at once.
    pub(super) fn ask_at(&self, now: Instant) -> Option<Instant> {
        let is_trusted = self.missed_at.lock().is_none_or(|at| at + DOUBT <= now);
        is_trusted.then_some(now + TRUST)
    }

    /// A leader had a message for a poll that the boards left waiting.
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
