//! Estimates how long the next message of a partition has waited for a consumer.
//!
//! Neither of the two bounds is enough by itself. A partition with a short but steady backlog is never
//! empty, and a delayed message is old as soon as it becomes visible.

use std::time::Duration;

use squorum_types::PartitionId;
use tokio::time::Instant;

use super::ReadinessIndex;

#[derive(Clone, Copy, Debug, Default)]
pub(super) struct WaitTime {
    /// The time at which the partition last had nothing to deliver.
    empty_at: Option<Instant>,
    /// The time at which this node last tried to receive, and the age of the last message that it got.
    received: Option<(Instant, Duration)>,
}

impl WaitTime {
    pub(super) fn starting_now() -> WaitTime {
        WaitTime {
            empty_at: Some(Instant::now()),
            received: None,
        }
    }

    fn at(self, now: Instant) -> Duration {
        let since_empty = self.empty_at.map(|at| now - at);
        let by_age = self.received.map(|(at, age)| age + (now - at));
        let bounds = since_empty.into_iter().chain(by_age);
        bounds.min().unwrap_or(Duration::MAX)
    }
}

impl ReadinessIndex {
    /// Returns the estimated wait, which is meaningless if the partition is empty.
    pub(crate) fn wait_time(&self, partition: PartitionId) -> Duration {
        let inner = self.shared.inner.lock();
        let slot = inner.partitions.get(&partition);
        slot.map_or(Duration::ZERO, |it| it.wait_time.at(Instant::now()))
    }

    /// Records that a receive is about to renew the age, so that other polls need not do so too.
    pub(crate) fn record_attempt(&self, partition: PartitionId) {
        if let Some(slot) = self.shared.inner.lock().partitions.get_mut(&partition) {
            let received = &mut slot.wait_time.received;
            let age = received.map_or(Duration::ZERO, |(_, age)| age);
            *received = Some((Instant::now(), age));
        }
    }

    /// Records the age of the newest message that a receive has returned.
    pub(crate) fn record_age(&self, partition: PartitionId, age: Duration) {
        if let Some(slot) = self.shared.inner.lock().partitions.get_mut(&partition) {
            slot.wait_time.received = Some((Instant::now(), age));
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_lower_of_the_two_bounds_counts() {
        let start = Instant::now();
        let at = |seconds| start + Duration::from_secs(seconds);
        let wait = |age_seconds: Option<u64>| {
            let wait = WaitTime {
                empty_at: Some(start),
                received: age_seconds.map(|it| (at(50), Duration::from_secs(it))),
            };
            wait.at(at(60)).as_secs()
        };
        assert_eq!([None, Some(2), Some(900)].map(wait), [60, 12, 60]);
        assert_eq!(WaitTime::default().at(start), Duration::MAX);
    }
}
