//! Logs a warning when a client requests a queue in the wrong region.

use std::sync::Arc;
use std::time::Duration;

use parking_lot::Mutex;
use squorum_meta::{QueueKey, read};
use squorum_store::StateStore;
use tokio::time::Instant;

/// Minimum interval between warnings. A misconfigured client usually repeats the same request many
/// times.
const PAUSE: Duration = Duration::from_secs(10);
const REGIONS_MAX: usize = 5;

/// A rate limiter for wrong-region warnings. Cheap to clone.
#[derive(Clone, Debug, Default)]
pub(super) struct RegionMismatchLog {
    logged_at: Arc<Mutex<Option<Instant>>>,
}

impl RegionMismatchLog {
    /// Logs a warning if a queue with the same name as `missing` exists in other regions.
    pub(crate) fn report(&self, store: &StateStore, missing: &QueueKey) {
        let mut logged_at = self.logged_at.lock();
        if logged_at.is_some_and(|at| at.elapsed() < PAUSE) {
            return;
        }
        let regions = read::regions_with_queue(store, &missing.account, &missing.name, REGIONS_MAX);
        let regions = regions.unwrap_or_default();
        if regions.is_empty() {
            return;
        }
        *logged_at = Some(Instant::now());
        let regions: Vec<_> = regions.iter().map(|region| region.as_str()).collect();
        tracing::warn!(
            queue = missing.name.as_str(),
            requested_region = missing.region.as_str(),
            existing_regions = regions.join(", "),
            "a client requested a queue that exists only in another region"
        );
    }
}
