//! Empties this node's caches after a restore, and then lets it serve requests again.

use std::sync::Arc;
use std::time::Duration;

use squorum_cluster::stopped;
use squorum_node::operations::{Gateway, Management, WeakGateway};
use tokio::sync::watch;
use tokio::time::sleep;

const STARTUP_INTERVAL: Duration = Duration::from_millis(20);

pub(crate) struct RestoreFollower {
    pub(crate) gateway: WeakGateway,
    pub(crate) management: Arc<dyn Management>,
}

impl RestoreFollower {
    pub(crate) async fn run(self, mut shutdown: watch::Receiver<bool>) {
        let follow = async {
            loop {
                match self.gateway.get() {
                    Some(gateway) => adopt_next_restore(&gateway, &*self.management).await,
                    None => sleep(STARTUP_INTERVAL).await,
                }
            }
        };
        tokio::select! {
            () = follow => {}
            () = stopped(&mut shutdown) => {}
        }
    }
}

async fn adopt_next_restore(gateway: &Gateway, management: &dyn Management) {
    let meta = &gateway.groups.meta;
    let restore = meta.fence.next_finished().await;
    let kms_cluster_id = restore.kms_cluster_id.unwrap_or(gateway.cluster.id);
    gateway.encryptor.forget_keys(kms_cluster_id).await;
    gateway.cluster_keys.forget_cached();
    gateway.activity.traffic.forget_queues();
    management.forget_queues().await;
    if let Some(stored_bytes) = &gateway.quotas.stored_bytes {
        stored_bytes.forget_owners();
    }
    meta.fence.adopt(restore.number);
    meta.wake_workers();
}
