//! Counters, gauges and histograms that are cheap enough for hot paths.
//!
//! Updates are relaxed atomic additions, so the values say nothing about the order of events.
//! Readers get plain numbers and are responsible for encoding them.

use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::{Mutex, PoisonError};
use std::time::{Duration, Instant};

/// A count of events since the process started.
#[derive(Debug, Default)]
pub struct Counter(AtomicU64);

impl Counter {
    pub const fn new() -> Counter {
        Counter(AtomicU64::new(0))
    }

    pub fn increment(&self) {
        self.add(1);
    }

    pub fn add(&self, count: u64) {
        self.0.fetch_add(count, Ordering::Relaxed);
    }

    pub fn get(&self) -> u64 {
        self.0.load(Ordering::Relaxed)
    }
}

/// A count of operations or objects that currently exist.
#[derive(Debug, Default)]
pub struct Gauge(AtomicU64);

impl Gauge {
    /// Increments the gauge and returns a guard that decrements it when dropped.
    pub fn enter(&self) -> GaugeGuard<'_> {
        self.0.fetch_add(1, Ordering::Relaxed);
        GaugeGuard(self)
    }

    pub fn get(&self) -> u64 {
        self.0.load(Ordering::Relaxed)
    }
}

/// A guard that decrements a [`Gauge`] when dropped.
#[derive(Debug)]
pub struct GaugeGuard<'a>(&'a Gauge);

impl Drop for GaugeGuard<'_> {
    fn drop(&mut self) {
        self.0.0.fetch_sub(1, Ordering::Relaxed);
    }
}

/// Upper bounds of the buckets in a [`DurationHistogram`], in microseconds. They range from the
/// time that a fast disk takes to sync up to the maximum duration of a long poll. An additional
/// bucket counts anything longer.
pub const BUCKET_BOUNDS_MICROS: [u64; 18] = [
    100, 250, 500, 1_000, 2_500, 5_000, 10_000, 25_000, 50_000, 100_000, 250_000, 500_000,
    1_000_000, 2_500_000, 5_000_000, 10_000_000, 20_000_000, 30_000_000,
];

const BUCKETS: usize = BUCKET_BOUNDS_MICROS.len() + 1;

/// A histogram of durations with fixed buckets.
#[derive(Debug, Default)]
pub struct DurationHistogram {
    buckets: [AtomicU64; BUCKETS],
    sum_micros: AtomicU64,
}

impl DurationHistogram {
    pub fn record(&self, duration: Duration) {
        let micros = u64::try_from(duration.as_micros()).unwrap_or(u64::MAX);
        let bucket = BUCKET_BOUNDS_MICROS.partition_point(|bound| *bound < micros);
        self.buckets[bucket].fetch_add(1, Ordering::Relaxed);
        self.sum_micros.fetch_add(micros, Ordering::Relaxed);
    }

    /// Returns the current counts. Durations that are recorded concurrently may or may not be
    /// included.
    pub fn read(&self) -> DurationCounts {
        DurationCounts {
            counts: std::array::from_fn(|bucket| self.buckets[bucket].load(Ordering::Relaxed)),
            sum: Duration::from_micros(self.sum_micros.load(Ordering::Relaxed)),
        }
    }
}

/// A snapshot of a [`DurationHistogram`].
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct DurationCounts {
    /// The number of durations in each bucket. The counts are not cumulative: a bucket covers the
    /// range above the previous bound in [`BUCKET_BOUNDS_MICROS`], up to and including its own
    /// bound. The last element counts durations that exceed every bound.
    pub counts: [u64; BUCKETS],
    pub sum: Duration,
}

impl DurationCounts {
    pub fn total(&self) -> u64 {
        self.counts.iter().sum()
    }
}

/// The shortest duration that was recorded in about the last minute.
///
/// Unlike an average, the minimum excludes the time spent in queues, so it does not grow with load.
#[derive(Debug, Default)]
pub struct RecentMinimum(Mutex<[Option<(Instant, Duration)>; 2]>);

impl RecentMinimum {
    /// The samples are kept as the minimums of two consecutive periods of this length.
    const PERIOD: Duration = Duration::from_secs(30);

    pub fn record(&self, sample: Duration, now: Instant) {
        let mut periods = self.0.lock().unwrap_or_else(PoisonError::into_inner);
        match &mut periods[0] {
            Some((start, minimum)) if now < *start + Self::PERIOD => {
                *minimum = sample.min(*minimum)
            }
            current => *periods = [Some((now, sample)), *current],
        }
    }

    /// Returns zero if there is no recent sample.
    pub fn get(&self, now: Instant) -> Duration {
        let periods = *self.0.lock().unwrap_or_else(PoisonError::into_inner);
        let periods = periods.into_iter().flatten();
        let recent = periods.filter(|(start, _)| now < *start + 2 * Self::PERIOD);
        recent.map(|(_, it)| it).min().unwrap_or_default()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_minimum_is_forgotten_within_a_minute() {
        let (minimum, start) = (RecentMinimum::default(), Instant::now());
        let at = |seconds| start + Duration::from_secs(seconds);
        let record = |ms, seconds| {
            minimum.record(Duration::from_millis(ms), at(seconds));
            minimum.get(at(seconds)).as_millis()
        };
        assert_eq!([record(5, 0), record(2, 10), record(9, 20)], [5, 2, 2]);
        assert_eq!([record(9, 40), record(8, 65), record(9, 75)], [2, 8, 8]);
        assert_eq!(minimum.get(at(140)), Duration::ZERO);
    }

    #[test]
    fn upper_bounds_are_inclusive() {
        let histogram = DurationHistogram::default();
        let micros = [0, 100, 101, 250, 30_000_000, 30_000_001];
        for micros in micros {
            histogram.record(Duration::from_micros(micros));
        }
        let reading = histogram.read();
        assert_eq!(reading.counts[..3], [2, 2, 0]);
        assert_eq!(reading.counts[BUCKETS - 2..], [1, 1]);
        assert_eq!(reading.total(), micros.len() as u64);
        assert_eq!(reading.sum, Duration::from_micros(micros.iter().sum()));
    }
}
