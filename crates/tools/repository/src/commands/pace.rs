//! Limits the rate at which a backup reads, so that it leaves CPU time and disk bandwidth for clients.

use std::time::{Duration, Instant};

/// The default limit while the cluster is busy.
const BUSY_MIB_PER_SECOND: u32 = 24;
/// A cluster is busy if it applies more log entries per second than this.
const BUSY_ENTRIES_PER_SECOND: f64 = 100.0;
/// The minimum time over which the rate of log entries is measured.
const SAMPLE_INTERVAL: Duration = Duration::from_millis(250);

pub(super) struct Pace {
    /// The limit that the operator chose. It applies at all times, and 0 means no limit.
    fixed_mib_per_second: Option<u32>,
    /// The number of applied log entries at the start of the current interval.
    sample: Option<(Instant, u64)>,
    is_busy: bool,
    /// The time at which the bytes that have been read so far are within the limit.
    due: Instant,
}

impl Pace {
    pub(super) fn new(fixed_mib_per_second: Option<u32>, now: Instant) -> Pace {
        Pace {
            fixed_mib_per_second,
            sample: None,
            is_busy: true,
            due: now,
        }
    }

    /// Returns how long to wait before the next read.
    pub(super) fn delay(&self, now: Instant) -> Duration {
        self.due.saturating_duration_since(now)
    }

    /// Records a read of `bytes`, after which the node had applied `applied_entries` log entries.
    pub(super) fn record(&mut self, now: Instant, bytes: u64, applied_entries: u64) {
        let (sampled_at, before) = *self.sample.get_or_insert((now, applied_entries));
        let interval = now - sampled_at;
        if interval >= SAMPLE_INTERVAL {
            let entries = applied_entries.saturating_sub(before);
            self.is_busy = entries as f64 / interval.as_secs_f64() > BUSY_ENTRIES_PER_SECOND;
            self.sample = Some((now, applied_entries));
        }
        let automatic = if self.is_busy { BUSY_MIB_PER_SECOND } else { 0 };
        let bytes_per_second = u64::from(self.fixed_mib_per_second.unwrap_or(automatic)) << 20;
        if bytes_per_second > 0 {
            // The duration of the read counts toward the wait, but a long stall does not.
            let earliest = now.checked_sub(SAMPLE_INTERVAL).unwrap_or(now);
            let cost = Duration::from_secs_f64(bytes as f64 / bytes_per_second as f64);
            self.due = self.due.max(earliest) + cost;
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Returns the whole seconds that it takes to read 2,400 MiB from a cluster that can deliver
    /// 240 MiB/s and applies `entries_per_second`.
    fn seconds(fixed_mib_per_second: Option<u32>, entries_per_second: u64) -> u64 {
        let started_at = Instant::now();
        let (mut pace, mut now) = (Pace::new(fixed_mib_per_second, started_at), started_at);
        for _ in 0..400 {
            now += pace.delay(now) + Duration::from_millis(25);
            let applied = (now - started_at).as_millis() as u64 * entries_per_second / 1000;
            pace.record(now, 6 << 20, 5_000 + applied);
        }
        (now - started_at).as_secs_f64().round() as u64
    }

    #[test]
    fn by_default_only_a_busy_cluster_is_read_slowly() {
        assert_eq!(seconds(None, 0), 10);
        assert_eq!(seconds(None, 50), 10);
        assert_eq!(seconds(None, 200), 100);
    }

    #[test]
    fn a_fixed_limit_applies_regardless_of_the_load() {
        for entries_per_second in [0, 10_000] {
            assert_eq!(seconds(Some(48), entries_per_second), 50);
            assert_eq!(seconds(Some(0), entries_per_second), 10);
        }
    }
}
