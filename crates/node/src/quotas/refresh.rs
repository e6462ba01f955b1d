//! Reads the stored bytes of all shards, on a node that lacks some of them.
//!
//! The shards are read only while requests depend on the result, so an idle node sends nothing.

use std::time::Duration;

use squorum_cluster::stopped;
use squorum_proto::gateway::ReplicaTopic;
use squorum_types::AccountId;
use tokio::sync::watch;
use tokio::time::{sleep, timeout};

use super::StoredBytes;
use super::cluster_usage::ClusterUsage;
use crate::operations::{Gateway, WeakGateway};

/// The age at which the usage is refreshed in the background when it is used.
const REFRESH_AGE: Duration = Duration::from_secs(1);
/// Maximum age of the usage on which a send is admitted without waiting for a refresh.
pub(super) const ADMIT_AGE_MAX: Duration = Duration::from_secs(3);
/// Maximum age of the usage on which a send is rejected without waiting for a refresh. This is also
/// the minimum interval between refreshes.
pub(super) const REJECT_AGE_MAX: Duration = Duration::from_millis(250);
/// Maximum time that a request waits for a refresh.
const WAIT_MAX: Duration = Duration::from_millis(500);
const STARTUP_INTERVAL: Duration = Duration::from_millis(20);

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
    pub(super) async fn refresh(&self, age_max: Duration) {
        let refreshed = self.refreshed.notified();
        if self.is_older_than(age_max) {
            let _ = timeout(WAIT_MAX, refreshed).await;
        }
    }
}

impl Gateway {
    /// Brings the stored bytes of the accounts up to date, if a storage quota is configured.
    pub async fn refresh_quotas(&self) {
        if let Some(stored) = &self.quotas.stored_bytes {
            stored.refresh(REJECT_AGE_MAX).await;
        }
    }

    async fn read_usage(&self, stored: &StoredBytes) {
        stored
            .cluster
            .lock()
            .get_or_insert_default()
            .begin_refresh();
        let reports = self.read_all_shards(ReplicaTopic::StoredBytes).await;
        let readings = reports.into_iter().map(|(shard, report)| {
            let accounts = report.accounts.into_iter();
            let accounts =
                accounts.filter_map(|it| Some((AccountId::parse(&it.account)?, it.bytes)));
            (shard, accounts.collect())
        });
        let readings = readings.collect();
        stored
            .cluster
            .lock()
            .get_or_insert_default()
            .finish_refresh(readings);
    }
}

/// The worker that refreshes the usage on request. It ends at once if there is no storage quota.
pub(crate) struct UsageRefresher {
    pub(crate) gateway: WeakGateway,
}

impl UsageRefresher {
    pub(crate) async fn run(self, mut shutdown: watch::Receiver<bool>) {
        let refresh = async {
            loop {
                match self.gateway.get() {
                    Some(gateway) => return refresh_on_request(&gateway).await,
                    None => sleep(STARTUP_INTERVAL).await,
                }
            }
        };
        tokio::select! {
            () = refresh => {}
            () = stopped(&mut shutdown) => {}
        }
    }
}

async fn refresh_on_request(gateway: &Gateway) {
    let Some(stored) = &gateway.quotas.stored_bytes else {
        return;
    };
    let (mut membership, mut is_wanted) = (gateway.cluster.membership.clone(), false);
    loop {
        let age = stored.cluster.lock().as_ref().map(ClusterUsage::age);
        if gateway.stores_everything() {
            *stored.cluster.lock() = None;
        } else if age.is_none_or(|age| is_wanted && age > REJECT_AGE_MAX) {
            gateway.read_usage(stored).await;
        }
        stored.refreshed.notify_waiters();
        is_wanted = tokio::select! {
            biased;
            () = stored.wanted.notified() => true,
            () = membership.changed() => false,
        };
    }
}
