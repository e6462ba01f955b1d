//! Notices that the machine slept.
//!
//! tokio's clock, by which openraft dates what peers acknowledge, stands still while a machine sleeps. A
//! leader that wakes up would believe in a lease that ended long ago, while another leads.

use std::fmt;
use std::sync::Arc;

use parking_lot::Mutex;
use squorum_types::Clock;
use tokio::time::Instant;

/// Clocks are read one after the other and in whole milliseconds. A lease leaves more for errors.
const TOLERANCE_MS: i64 = 10;

/// One for all groups of a node. Cheap to clone, and to ask.
#[derive(Clone)]
pub struct SleepWatch {
    clock: Arc<dyn Clock>,
    began: Instant,
    // Held for a few instructions, never across an await.
    state: Arc<Mutex<State>>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
struct State {
    /// How far the clock that goes on during sleep is ahead of tokio's, at most.
    ahead_ms: i64,
    woke_at: Option<Instant>,
}

impl SleepWatch {
    /// `clock` must go on while the machine sleeps.
    pub fn new(clock: Arc<dyn Clock>) -> SleepWatch {
        let began = Instant::now();
        let state = State {
            ahead_ms: millis(clock.monotonic_ms()),
            woke_at: None,
        };
        SleepWatch {
            clock,
            began,
            state: Arc::new(Mutex::new(state)),
        }
    }

    /// When this watch last noticed that the machine had slept. A time that tokio's clock gave before
    /// then may be much longer ago than it seems.
    pub fn woke_at(&self) -> Option<Instant> {
        let mut state = self.state.lock();
        let before_ms = millis(self.began.elapsed().as_millis() as u64);
        let steady_ms = millis(self.clock.monotonic_ms());
        let after = Instant::now();
        let after_ms = millis((after - self.began).as_millis() as u64);
        // This thread may have waited for a processor between two readings.
        *state = state.seen(steady_ms - after_ms, steady_ms - before_ms, after);
        state.woke_at
    }
}

impl State {
    /// The clock is ahead by `at_least` to `at_most`.
    fn seen(self, at_least: i64, at_most: i64, now: Instant) -> State {
        if at_least > self.ahead_ms + TOLERANCE_MS {
            return State {
                ahead_ms: at_most,
                woke_at: Some(now),
            };
        }
        State {
            ahead_ms: self.ahead_ms.min(at_most),
            ..self
        }
    }
}

fn millis(milliseconds: u64) -> i64 {
    i64::try_from(milliseconds).unwrap_or(i64::MAX)
}

impl fmt::Debug for SleepWatch {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_tuple("SleepWatch")
            .field(&*self.state.lock())
            .finish()
    }
}

#[cfg(test)]
mod tests {
    use std::sync::atomic::{AtomicU64, Ordering};
    use std::time::Duration;

    use squorum_types::Timestamp;

    use super::*;

    /// Goes on by tokio's clock, and by what the machine has slept.
    struct Sleeper {
        began: Instant,
        slept_ms: AtomicU64,
    }

    impl Clock for Sleeper {
        fn now(&self) -> Timestamp {
            Timestamp(0)
        }

        fn monotonic_ms(&self) -> u64 {
            7_000 + self.began.elapsed().as_millis() as u64 + self.slept_ms.load(Ordering::Relaxed)
        }
    }

    #[tokio::test(start_paused = true)]
    async fn sleep_is_noticed_once_and_waiting_is_none() {
        let sleeper = Arc::new(Sleeper {
            began: Instant::now(),
            slept_ms: AtomicU64::new(0),
        });
        let watch = SleepWatch::new(Arc::clone(&sleeper) as Arc<dyn Clock>);
        tokio::time::sleep(Duration::from_secs(3600)).await;
        assert_eq!(watch.woke_at(), None);
        sleeper.slept_ms.store(50, Ordering::Relaxed);
        let woke_at = Some(Instant::now());
        assert_eq!(watch.woke_at(), woke_at);
        tokio::time::sleep(Duration::from_secs(1)).await;
        assert_eq!(watch.woke_at(), woke_at);
    }

    #[test]
    fn a_reading_that_was_interrupted_hides_no_sleep_for_long() {
        let now = Instant::now();
        let state = State {
            ahead_ms: 0,
            woke_at: None,
        };
        // Between the readings a second passed, of which nothing is known.
        let state = state.seen(-500, 500, now);
        assert_eq!((state.ahead_ms, state.woke_at), (0, None));
        assert_eq!(state.seen(200, 201, now).woke_at, Some(now));
    }
}
