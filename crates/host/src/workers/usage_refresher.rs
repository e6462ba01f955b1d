//! Reads the stored bytes of all shards, on a node that lacks some of them.
//!
//! The shards are read only while requests depend on the result, so an idle node sends nothing.

use std::time::Duration;

use squorum_cluster::stopped;
use squorum_node::operations::{Gateway, WeakGateway};
use squorum_node::quotas::{ClusterUsage, REJECT_AGE_MAX, StoredBytes};
use squorum_proto::gateway::ReplicaTopic;
use squorum_types::AccountId;
use tokio::sync::watch;
use tokio::time::sleep;

const STARTUP_INTERVAL: Duration = Duration::from_millis(20);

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
            read_usage(gateway, stored).await;
        }
        stored.refreshed.notify_waiters();
        is_wanted = tokio::select! {
            biased;
            () = stored.wanted.notified() => true,
            () = membership.changed() => false,
        };
    }
}

async fn read_usage(gateway: &Gateway, stored: &StoredBytes) {
    stored
        .cluster
        .lock()
        .get_or_insert_default()
        .begin_refresh();
    let reports = gateway.read_all_shards(ReplicaTopic::StoredBytes).await;
    let readings = reports.into_iter().map(|(shard, report)| {
        let accounts = report.accounts.into_iter();
        let accounts = accounts.filter_map(|it| Some((AccountId::parse(&it.account)?, it.bytes)));
        (shard, accounts.collect())
    });
    let readings = readings.collect();
    stored
        .cluster
        .lock()
        .get_or_insert_default()
        .finish_refresh(readings);
}
