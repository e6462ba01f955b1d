//! Finds the rate of background work that leaves the latency of clients unchanged. See ADR 41.

use std::time::Duration;

/// The time between two adjustments of the rate.
pub const INTERVAL: Duration = Duration::from_millis(200);
/// Background work always gets this many bytes per second, so that repairs finish.
pub const RATE_MIN: u64 = 8 << 20;
/// A rate that no job reaches.
const RATE_MAX: u64 = 16 << 30;
/// Latency holds while it stays below its baseline times this factor, plus [`SLACK_US`].
const TOLERANCE: f64 = 1.2;
/// Requests to a lightly loaded cluster vary by this much without any background work.
const SLACK_US: f64 = 300.0;

#[derive(Clone, Copy, Debug)]
pub(crate) struct SpareRate {
    pub(crate) bytes_per_second: u64,
    /// The average rate at which background work has recently run.
    used_per_second: u64,
    /// The latency that clients have while background work runs at [`RATE_MIN`] or less.
    baseline_us: Option<f64>,
}

impl Default for SpareRate {
    fn default() -> SpareRate {
        SpareRate {
            bytes_per_second: RATE_MAX,
            used_per_second: 0,
            baseline_us: None,
        }
    }
}

impl SpareRate {
    /// Adjusts the rate after an interval with `used_bytes` of background work. `latency_us` is
    /// `None` if no client made a request.
    pub(crate) fn adjust(&mut self, used_bytes: u64, latency_us: Option<f64>) {
        let used = used_bytes.saturating_mul(1000) / INTERVAL.as_millis() as u64;
        self.used_per_second = (3 * self.used_per_second + used.min(RATE_MAX)) / 4;
        let (rate, used) = (self.bytes_per_second, self.used_per_second);
        let next = match (latency_us, self.baseline_us) {
            (None, _) => 2 * rate,
            // A rate that the work does not use has not been tested, so it must not grow further.
            (Some(now), Some(baseline)) if now <= baseline * TOLERANCE + SLACK_US => {
                (rate + rate / 4).min(4 * used)
            }
            (Some(_), _) => rate.min(used) / 2,
        };
        self.bytes_per_second = next.clamp(RATE_MIN, RATE_MAX);
        let is_undisturbed = rate == RATE_MIN || used == 0;
        self.baseline_us = match (latency_us, self.baseline_us) {
            (Some(now), None) if is_undisturbed => Some(now),
            // The sample is capped, so that one election does not excuse a high latency later.
            (Some(now), Some(old)) if is_undisturbed => {
                Some(old + (now.min(2.0 * old) - old) / 8.0)
            }
            (Some(now), Some(old)) if now < old => Some(old + (now - old) / 32.0),
            (_, old) => old,
        };
    }
}

#[cfg(test)]
mod tests {
    use squorum_types::Random;

    use super::*;

    const MIB: u64 = 1 << 20;

    /// Runs a job that takes all it gets, and returns the rate and the latency of each interval.
    /// Like gossip, the model reports each latency one interval late.
    fn run(
        spare: &mut SpareRate,
        intervals: usize,
        mut latency_us: impl FnMut(u64) -> Option<f64>,
    ) -> Vec<(u64, f64)> {
        let mut reported = latency_us(0);
        let interval = |_| {
            let rate = spare.bytes_per_second.min(2_000 * MIB);
            let latency = latency_us(rate);
            spare.adjust(rate / 5, std::mem::replace(&mut reported, latency));
            (rate, latency.unwrap_or_default())
        };
        (0..intervals).map(interval).collect()
    }

    fn after_clients(latency_us: f64) -> SpareRate {
        let mut spare = SpareRate::default();
        (0..10).for_each(|_| spare.adjust(0, Some(latency_us)));
        spare
    }

    #[test]
    fn a_job_starts_slowly_beside_clients_and_is_unlimited_soon_after_they_stop() {
        let mut spare = after_clients(3_000.0);
        assert_eq!(spare.bytes_per_second, RATE_MIN);
        run(&mut spare, 11, |_| None);
        assert_eq!(spare.bytes_per_second, RATE_MAX);
    }

    #[test]
    fn a_job_yields_to_clients_that_arrive_while_it_runs() {
        let mut spare = SpareRate::default();
        run(&mut spare, 50, |_| None);
        let latency = |rate| Some(2_000.0 + (rate / MIB) as f64 * 100.0);
        let history = run(&mut spare, 300, latency);
        assert!(history[15..].iter().all(|(_, it)| *it < 2.0 * 2_800.0));
    }

    #[test]
    fn a_job_speeds_up_again_after_clients_have_slowed_down_for_other_reasons() {
        let mut spare = after_clients(1_000.0);
        let history = run(&mut spare, 100, |_| Some(20_000.0));
        assert_eq!(history[10].0, RATE_MIN);
        assert!(history[99].0 > 1_000 * MIB);
    }

    #[test]
    fn a_job_takes_most_of_the_spare_capacity_and_little_more() {
        for seed in 1..300 {
            let mut random = Random::new(seed);
            let base_us = (1_000 + random.below(50_000)) as f64;
            let capacity = (40 + random.below(1_000)) * MIB;
            let latency = |rate: u64| {
                let noise = 0.9 + random.below(200) as f64 / 1_000.0;
                Some(base_us * noise * (rate as f64 / capacity as f64).max(1.0))
            };
            let history = &run(&mut after_clients(base_us), 400, latency)[50..];
            let rate = history.iter().map(|it| it.0).sum::<u64>() / history.len() as u64;
            let latency = history.iter().map(|it| it.1).sum::<f64>() / history.len() as f64;
            assert!(rate >= capacity / 2, "seed {seed}: {rate} of {capacity}");
            assert!(latency <= 1.3 * base_us, "seed {seed}: {latency} {base_us}");
            assert!(history.iter().all(|it| it.0 >= RATE_MIN), "seed {seed}");
        }
    }
}
