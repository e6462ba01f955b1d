//! Detects that the machine has been suspended.
//!
//! openraft timestamps acknowledgements with Tokio's clock, which stops while the machine is
//! suspended. After resuming, a leader would treat its lease as valid even though the lease expired
//! long ago and another leader has been elected.

use std::fmt;
use std::sync::Arc;

use parking_lot::Mutex;
use squorum_types::Clock;
use tokio::time::Instant;

/// The largest difference between the suspend-aware clock and Tokio's clock that is not treated as
/// a suspend. Some tolerance is needed because the clocks are read at slightly different times and
/// only have millisecond precision. A suspend that is short enough to go unnoticed is covered by
/// the safety margin of the leader lease.
const TOLERANCE_MS: i64 = 10;

/// A suspend detector that is shared by all groups on a node. It is cheap to clone and to query.
#[derive(Clone)]
pub struct SleepWatch {
    clock: Arc<dyn Clock>,
    began: Instant,
    // The lock is only held briefly, and never across an await point.
    state: Arc<Mutex<State>>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
struct State {
    /// Upper bound on how far the suspend-aware clock is ahead of Tokio's clock.
    ahead_ms: i64,
    woke_at: Option<Instant>,
}

impl SleepWatch {
    /// Creates a detector. `clock` must keep advancing while the machine is suspended.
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

    /// Returns the time at which a suspend was last detected. Tokio's clock stops while the machine
    /// is suspended, so any `Instant` from before this time may be much older than it appears.
    pub fn woke_at(&self) -> Option<Instant> {
        let mut state = self.state.lock();
        let before_ms = millis(self.began.elapsed().as_millis() as u64);
        let steady_ms = millis(self.clock.monotonic_ms());
        let after = Instant::now();
        let after_ms = millis((after - self.began).as_millis() as u64);
        // The thread may have been preempted between the clock readings, so compute both a lower
        // and an upper bound.
        *state = state.observe(steady_ms - after_ms, steady_ms - before_ms, after);
        state.woke_at
    }
}

impl State {
    /// Updates the state with a new measurement of the offset between the two clocks. The
    /// measurement is given as a lower and an upper bound, in milliseconds.
    fn observe(self, at_least: i64, at_most: i64, now: Instant) -> State {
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

    /// A clock that reports Tokio's time plus the simulated suspend time.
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
    async fn a_suspend_is_detected_once_and_idle_time_is_ignored() {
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
    fn a_preempted_reading_does_not_hide_a_later_suspend() {
        let now = Instant::now();
        let state = State {
            ahead_ms: 0,
            woke_at: None,
        };
        // The thread was preempted for one second between the readings, so the offset is uncertain.
        let state = state.observe(-500, 500, now);
        assert_eq!((state.ahead_ms, state.woke_at), (0, None));
        assert_eq!(state.observe(200, 201, now).woke_at, Some(now));
    }
}
