//! A disk that works and is no good: slow, or full.

use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;

use squorum_log::Space;

use super::Machine;

/// More than the marker of a new log takes.
const LOG_BYTES_MIN: u64 = 1 << 20;

/// The shortest time that a sync takes now. Clones are the same disk's.
#[derive(Clone, Debug, Default)]
pub struct SlowSyncs {
    ms: Arc<AtomicU64>,
}

impl SlowSyncs {
    pub(super) fn least(&self) -> Duration {
        Duration::from_millis(self.ms.load(Ordering::Relaxed))
    }
}

impl Machine {
    /// From now on a sync takes so long at least.
    pub fn slow_syncs(&self, sync_ms: u64) {
        self.slow_syncs.ms.store(sync_ms, Ordering::Relaxed);
    }

    /// From now on the log's disk has room for so many bytes more, and for a log to begin with: a new node that
    /// has not even that ends, and says why.
    pub fn fill_disk(&self, usable_bytes: u64) {
        let inner = self.inner.lock();
        let used_bytes = inner.disk.used_bytes();
        let capacity_bytes = (used_bytes + usable_bytes).max(LOG_BYTES_MIN);
        inner.disk.set_capacity(capacity_bytes);
    }

    /// There is room for everything again.
    pub fn clear_disk(&self) {
        self.inner.lock().disk.set_capacity(u64::MAX);
    }

    /// `None` while there is room for everything.
    pub fn disk_space(&self) -> Option<Space> {
        let space = self.inner.lock().disk.space();
        (space.total_bytes < u64::MAX).then_some(space)
    }
}
