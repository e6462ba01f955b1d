//! An approximate sliding-window counter that does not need a timer.

use std::time::Duration;

/// Approximates a sliding window by counting events in two fixed windows, the current one and the
/// previous one.
#[derive(Clone, Copy, Debug, Default)]
pub(super) struct SlidingWindow<const WINDOW_SECONDS: u64> {
    window: u64,
    count: u64,
    count_before: u64,
}

impl<const WINDOW_SECONDS: u64> SlidingWindow<WINDOW_SECONDS> {
    const WINDOW_MS: u128 = WINDOW_SECONDS as u128 * 1000;

    /// Records `count` events at the given time. The time may be slightly earlier than in the
    /// previous call, because several threads record events concurrently.
    pub(super) fn add(&mut self, count: u64, at: Duration) {
        self.advance(at);
        self.count += count;
    }

    /// Returns the approximate number of events in the last `WINDOW_SECONDS` seconds.
    pub(super) fn estimate(&self, at: Duration) -> u64 {
        let mut counter = *self;
        counter.advance(at);
        let left_ms = Self::WINDOW_MS - at.as_millis() % Self::WINDOW_MS;
        let before = u128::from(counter.count_before) * left_ms;
        let before = (before + Self::WINDOW_MS / 2) / Self::WINDOW_MS;
        counter.count + u64::try_from(before).unwrap_or(u64::MAX)
    }

    fn advance(&mut self, at: Duration) {
        let window = at.as_secs() / WINDOW_SECONDS;
        if window <= self.window {
            return;
        }
        let is_next = window == self.window + 1;
        self.count_before = if is_next { self.count } else { 0 };
        self.count = 0;
        self.window = window;
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn old_events_fade_out() {
        let at = Duration::from_secs;
        let mut counter = SlidingWindow::<60>::default();
        counter.add(60, at(30));
        assert_eq!(counter.estimate(at(59)), 60);
        assert_eq!(counter.estimate(at(60)), 60);
        assert_eq!(counter.estimate(at(90)), 30);
        counter.add(5, at(90));
        assert_eq!(counter.estimate(at(105)), 20);
        assert_eq!(counter.estimate(at(120)), 5);
        assert_eq!(counter.estimate(at(180)), 0);
        assert_eq!(counter.estimate(at(100_000)), 0);
    }
}
