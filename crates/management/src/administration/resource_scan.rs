//! Keeps the findings about stored resources up to date without making the status slow.

use std::sync::Arc;
use std::time::Duration;

use squorum_cluster::Finding;
use tokio::task::spawn_blocking;
use tokio::time::{Instant, timeout};

use super::{Administration, resource_findings};

/// Maximum time for which a request waits for the scan that it has started.
const WAIT_MAX: Duration = Duration::from_millis(250);
/// The pause after a scan is this many times as long as the scan, which limits its share of the CPU.
const PAUSE_FACTOR: u32 = 20;

/// The log index that a scan covered, and the end of its pause.
type Scanned = (Option<u64>, Instant);

#[derive(Debug, Default)]
pub(crate) struct ResourceScan {
    /// A scan holds this lock.
    last: Arc<tokio::sync::Mutex<Option<Scanned>>>,
    findings: parking_lot::Mutex<Vec<Finding>>,
}

impl Administration {
    /// Returns the findings about roles, queues, topics and mappings from the last scan.
    pub(crate) fn resource_findings(&self) -> Vec<Finding> {
        self.resource_scan.findings.lock().clone()
    }

    /// Scans the resources if the metadata has changed. A slow scan continues in the background.
    pub(crate) async fn scan_resources(self: &Arc<Self>) {
        let Ok(mut last) = Arc::clone(&self.resource_scan.last).try_lock_owned() else {
            return;
        };
        let (index, started_at) = (self.node.meta.group.applied_index(), Instant::now());
        if last.is_some_and(|(scanned, due_at)| scanned == index || started_at < due_at) {
            return;
        }
        let this = Arc::clone(self);
        let scan = spawn_blocking(move || {
            // The status already reports a node that cannot read its records.
            let found = resource_findings::find(&this.node);
            let due_at = Instant::now() + started_at.elapsed() * PAUSE_FACTOR;
            *last = Some((index.filter(|_| found.is_ok()), due_at));
            if let Ok(findings) = found {
                *this.resource_scan.findings.lock() = findings;
            }
        });
        drop(timeout(WAIT_MAX, scan).await);
    }
}
