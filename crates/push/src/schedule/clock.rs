//! Detects large forward steps of the cluster's wall clock.
//!
//! A clock that is wrong by a year would run every reminder at once, and runs cannot be taken back.
//! Runners therefore wait after such a step, which leaves time to correct the clock.

use std::time::Duration;

use parking_lot::Mutex;
use squorum_schedules::CLOCK_STEP_MS_MAX;
use squorum_types::Timestamp;
use tokio::time::Instant;

const WAIT: Duration = Duration::from_secs(5 * 60);

#[derive(Debug)]
pub(crate) struct ClockWatch(Mutex<State>);

#[derive(Debug)]
struct State {
    /// The last trusted reading of the wall clock, and the moment at which it was taken.
    trusted: (Timestamp, Instant),
    /// The moment at which the clock was first seen to be far ahead of that reading.
    stepped_at: Option<Instant>,
}

impl ClockWatch {
    pub(crate) fn new(now: Timestamp) -> ClockWatch {
        ClockWatch(Mutex::new(State {
            trusted: (now, Instant::now()),
            stepped_at: None,
        }))
    }

    /// Takes a reading of the wall clock. Returns `None` if runners must wait.
    pub(crate) fn check(&self, now: Timestamp) -> Option<Timestamp> {
        let mut state = self.0.lock();
        let (wall, read_at) = state.trusted;
        let expected = wall.plus_ms(read_at.elapsed().as_millis() as u64);
        let ahead_ms = now.ms_since(expected);
        if ahead_ms > CLOCK_STEP_MS_MAX {
            let stepped_at = state.stepped_at.get_or_insert_with(|| {
                tracing::warn!(
                    ahead_seconds = ahead_ms / 1000,
                    "the cluster's clock has stepped forward; no schedule runs for five minutes"
                );
                Instant::now()
            });
            if stepped_at.elapsed() < WAIT {
                return None;
            }
        }
        (state.trusted, state.stepped_at) = ((now, Instant::now()), None);
        Some(now)
    }
}

#[cfg(test)]
mod tests {
    use tokio::time::advance;

    use super::*;

    const YEAR_MS: u64 = 365 * 24 * 60 * 60 * 1000;

    #[tokio::test(start_paused = true)]
    async fn runners_wait_five_minutes_after_a_step_of_a_year() {
        let watch = ClockWatch::new(Timestamp(0));
        assert_eq!(watch.check(Timestamp(YEAR_MS)), None);
        advance(WAIT - Duration::from_secs(1)).await;
        assert_eq!(watch.check(Timestamp(YEAR_MS + 299_000)), None);
        advance(Duration::from_secs(1)).await;
        assert!(watch.check(Timestamp(YEAR_MS + 300_000)).is_some());
        assert!(watch.check(Timestamp(YEAR_MS + 300_001)).is_some());
    }

    #[tokio::test(start_paused = true)]
    async fn a_correction_ends_the_wait_and_the_passing_of_time_is_no_step() {
        let watch = ClockWatch::new(Timestamp(0));
        assert_eq!(watch.check(Timestamp(YEAR_MS)), None);
        assert!(watch.check(Timestamp(5)).is_some());
        advance(Duration::from_millis(YEAR_MS)).await;
        assert!(
            watch
                .check(Timestamp(YEAR_MS + CLOCK_STEP_MS_MAX))
                .is_some()
        );
    }
}
