//! Limits the total time that one receive spends on optional waits, however many partitions it tries.

use std::time::Duration;

use parking_lot::Mutex;
use tokio::time::Instant;

/// The time that a receive has waited so far.
#[derive(Default)]
pub(super) struct WaitBudget(Mutex<Duration>);

impl WaitBudget {
    /// Runs `wait`, unless the earlier waits have already taken `total_max`.
    pub(super) async fn spend(&self, total_max: Duration, wait: impl Future<Output = ()>) {
        if *self.0.lock() < total_max {
            let start = Instant::now();
            wait.await;
            *self.0.lock() += start.elapsed();
        }
    }
}

#[cfg(test)]
mod tests {
    use tokio::time::sleep;

    use super::*;

    #[tokio::test(start_paused = true)]
    async fn waits_are_skipped_once_they_have_taken_the_total_time() {
        let ms = Duration::from_millis;
        for (each_ms, total_ms) in [(5, 40), (120, 240), (250, 250)] {
            let (budget, start) = (WaitBudget::default(), Instant::now());
            for _ in 0..8 {
                budget.spend(ms(200), sleep(ms(each_ms))).await;
            }
            assert_eq!(start.elapsed(), ms(total_ms));
        }
    }
}
