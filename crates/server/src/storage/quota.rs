//! Gets the state store going again after it has exceeded a disk quota.

use std::time::Duration;

use squorum_store_rocksdb::RocksStore;

use crate::failure::restart;

const INTERVAL: Duration = Duration::from_secs(2);

/// While the quota is exceeded, the node behaves as on a full disk. RocksDB then has to be reopened,
/// and the log still has everything that the store could not write.
pub(crate) async fn restart_after_quota(store: RocksStore) {
    loop {
        tokio::time::sleep(INTERVAL).await;
        let store = store.clone();
        if let Ok(true) = tokio::task::spawn_blocking(move || store.needs_reopening()).await {
            restart("the state store had exceeded a disk quota, which has free space again");
        }
    }
}
