//! Keeps routine leadership transfers out of the status and the readiness check.
//!
//! A Raft group has no leader for a moment whenever its leadership moves to another node. Client
//! requests simply wait for the new leader, so the checks do the same before they report a problem.

use std::time::Duration;

use tokio::time::{Instant, sleep};

/// Maximum time to wait for a leader. This must be well below the two seconds for which
/// `squorum health` waits for a response.
const WAIT_MAX: Duration = Duration::from_secs(1);
const POLL_INTERVAL: Duration = Duration::from_millis(20);

/// Repeats `check` while `may_be_handover` holds for its result, and returns the last result.
pub(crate) async fn outlast<T, F: Future<Output = T>>(
    check: impl Fn() -> F,
    may_be_handover: impl Fn(&T) -> bool,
) -> T {
    let deadline = Instant::now() + WAIT_MAX;
    loop {
        let result = check().await;
        if !may_be_handover(&result) || Instant::now() >= deadline {
            return result;
        }
        sleep(POLL_INTERVAL).await;
    }
}

#[cfg(test)]
mod tests {
    use std::future::ready;

    use super::*;

    /// Returns whether a leader that appears after `gap` was seen, and how long the check took.
    async fn check_with_gap(gap: Duration) -> (bool, Duration) {
        let start = Instant::now();
        let has_leader = outlast(|| ready(start.elapsed() >= gap), |it| !it).await;
        (has_leader, start.elapsed())
    }

    #[tokio::test(start_paused = true)]
    async fn a_short_gap_is_hidden_and_a_long_gap_is_reported_after_one_second() {
        let ms = Duration::from_millis;
        assert_eq!(check_with_gap(ms(0)).await, (true, ms(0)));
        assert_eq!(check_with_gap(ms(300)).await, (true, ms(300)));
        assert_eq!(check_with_gap(ms(5_000)).await, (false, ms(1_000)));
    }
}
