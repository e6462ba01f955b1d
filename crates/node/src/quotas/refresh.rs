//! Decides when a node that lacks some shards needs a new reading of their stored bytes.

use std::time::Duration;

use tokio::time::timeout;

use super::StoredBytes;
use super::cluster_usage::ClusterUsage;

/// The age at which the usage is refreshed in the background when it is used.
const REFRESH_AGE: Duration = Duration::from_secs(1);
/// Maximum age of the usage on which a send is admitted without waiting for a refresh.
pub(super) const ADMIT_AGE_MAX: Duration = Duration::from_secs(3);
/// Maximum age of the usage on which a send is rejected without waiting for a refresh. This is also
/// the minimum interval between refreshes.
pub const REJECT_AGE_MAX: Duration = Duration::from_millis(250);
/// Maximum time that a request waits for a refresh.
const WAIT_MAX: Duration = Duration::from_millis(500);

impl StoredBytes {
    /// Returns `true` if the usage is older than `age_max`, and requests a refresh if one is due.
    pub(super) fn is_older_than(&self, age_max: Duration) -> bool {
        let age = self.cluster.lock().as_ref().map(ClusterUsage::age);
        if age > Some(age_max.min(REFRESH_AGE)) {
            self.wanted.notify_one();
        }
        age > Some(age_max)
    }

    /// Waits briefly for a refresh if the usage is older than `age_max`.
    pub(crate) async fn refresh(&self, age_max: Duration) {
        let refreshed = self.refreshed.notified();
        if self.is_older_than(age_max) {
            let _ = timeout(WAIT_MAX, refreshed).await;
        }
    }
}
