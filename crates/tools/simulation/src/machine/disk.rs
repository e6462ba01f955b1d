//! Simulates slow and full disks.

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};
use std::time::Duration;

use squorum_log::Space;

use super::Machine;

/// Minimum capacity of a simulated disk. This leaves enough space for a new log to create its sync
/// marker file.
const LOG_BYTES_MIN: u64 = 1 << 20;

/// A shared setting that slows down a simulated disk by making every sync take a minimum amount of
/// time. Clones refer to the same setting.
#[derive(Clone, Debug, Default)]
pub struct SlowSyncs {
    ms: Arc<AtomicU64>,
    is_steady: Arc<AtomicBool>,
}

impl SlowSyncs {
    /// Returns the duration of a sync that would take `ms` on a healthy disk.
    pub(super) fn of(&self, ms: u64) -> Duration {
        let is_steady = self.is_steady.load(Ordering::Relaxed);
        Duration::from_millis(if is_steady { 1 } else { ms }).max(self.least())
    }

    pub(super) fn least(&self) -> Duration {
        Duration::from_millis(self.ms.load(Ordering::Relaxed))
    }
}

impl Machine {
    /// Makes every subsequent sync take at least `sync_ms`.
    pub fn slow_syncs(&self, sync_ms: u64) {
        self.slow_syncs.ms.store(sync_ms, Ordering::Relaxed);
    }

    /// Makes every sync take one millisecond instead of a random time.
    pub fn make_syncs_steady(&self) {
        self.slow_syncs.is_steady.store(true, Ordering::Relaxed);
    }

    /// Limits the log's disk to `usable_bytes` of free space.
    ///
    /// The disk's total capacity is never reduced below the size of a new log. Otherwise a new node
    /// would fail to create its log and would exit with an error.
    pub fn fill_disk(&self, usable_bytes: u64) {
        let inner = self.inner.lock();
        let used_bytes = inner.disk.used_bytes();
        let capacity_bytes = (used_bytes + usable_bytes).max(LOG_BYTES_MIN);
        inner.disk.set_capacity(capacity_bytes);
    }

    /// Removes the limit on the disk's capacity.
    pub fn clear_disk(&self) {
        self.inner.lock().disk.set_capacity(u64::MAX);
    }

    /// Returns the free and total space, or `None` if the capacity is unlimited.
    pub fn disk_space(&self) -> Option<Space> {
        let space = self.inner.lock().disk.space();
        (space.total_bytes < u64::MAX).then_some(space)
    }
}
