//! Rate limiting for outgoing snapshots.
//!
//! A peer that has been offline may need a snapshot of every group, while the sender still needs
//! its CPU, disk and network to serve clients. Snapshots are therefore sent one at a time and at a
//! limited rate. This also limits the rate at which the peer writes, sorts and ingests the data.

use std::sync::Arc;
use std::time::Duration;

use parking_lot::Mutex;
use tokio::sync::{OwnedSemaphorePermit, Semaphore};
use tokio::time::Instant;

pub(super) struct SnapshotThrottle {
    permits: Arc<Semaphore>,
    bytes_per_second: u64,
    /// The earliest time at which the rate limit allows more bytes to be sent.
    free_at: Mutex<Option<Instant>>,
}

/// A permit to send one snapshot. It is released when dropped.
pub(super) type SendPermit = OwnedSemaphorePermit;

impl SnapshotThrottle {
    pub(super) fn new(bytes_per_second: u64) -> SnapshotThrottle {
        SnapshotThrottle {
            permits: Arc::new(Semaphore::new(1)),
            bytes_per_second: bytes_per_second.max(1),
            free_at: Mutex::new(None),
        }
    }

    /// Acquires the permit, or returns `None` if another snapshot is being sent.
    pub(super) fn try_acquire(&self) -> Option<SendPermit> {
        Arc::clone(&self.permits).try_acquire_owned().ok()
    }

    /// Acquires the permit, waiting until no other snapshot is being sent.
    pub(super) async fn acquire(&self) -> SendPermit {
        let permit = Arc::clone(&self.permits).acquire_owned().await;
        permit.expect("the semaphore is never closed")
    }

    /// Waits until the rate limit permits sending the given number of bytes.
    pub(super) async fn pass(&self, bytes: u64) {
        let at = {
            let (now, mut free_at) = (Instant::now(), self.free_at.lock());
            let at = free_at.map_or(now, |free_at| free_at.max(now));
            let cost_us = bytes.saturating_mul(1_000_000) / self.bytes_per_second;
            *free_at = Some(at + Duration::from_micros(cost_us));
            at
        };
        tokio::time::sleep_until(at).await;
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test(start_paused = true)]
    async fn the_send_rate_is_limited() {
        let (throttle, began) = (SnapshotThrottle::new(1000), Instant::now());
        for _ in 0..5 {
            throttle.pass(500).await;
        }
        // At this rate, each chunk takes half a second. A chunk only waits for the chunks before
        // it, so the fifth one is sent after two seconds.
        assert_eq!(began.elapsed(), Duration::from_secs(2));
        // An idle period must not allow a burst afterwards.
        tokio::time::advance(Duration::from_secs(60)).await;
        let began = Instant::now();
        for _ in 0..3 {
            throttle.pass(500).await;
        }
        assert_eq!(began.elapsed(), Duration::from_secs(1));
    }

    #[tokio::test]
    async fn only_one_snapshot_is_sent_at_a_time() {
        let throttle = SnapshotThrottle::new(1000);
        let permit = throttle
            .try_acquire()
            .expect("the permit should be available");
        assert!(throttle.try_acquire().is_none());
        let mut second = std::pin::pin!(throttle.acquire());
        assert!(futures::poll!(&mut second).is_pending());
        drop(permit);
        assert!(futures::poll!(second).is_ready());
    }
}
