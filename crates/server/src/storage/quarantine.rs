//! Deletes the data that a node has set aside, once the cluster no longer needs it.

use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use squorum_management::ManagedNode;
use squorum_node::Gateway;
use squorum_store::Store;
use squorum_store_rocksdb::{Options, RocksStore};
use squorum_types::NodeId;

use crate::data_directory::DataDirectory;

const POLL_INTERVAL: Duration = Duration::from_millis(500);

/// Waits until this node has rejoined the cluster under its new ID and replaced the old one, and until
/// no member lacks a body. It then deletes the quarantined data.
pub(crate) async fn delete_quarantined(
    node: Arc<ManagedNode>,
    lost: NodeId,
    directory: DataDirectory,
) {
    node.replaced(lost).await;
    let (gateway, path) = (node.gateway(), directory.path().display());
    let (pass, mut tried) = (node.damage.request_pass(), Vec::new());
    while !gateway.has_every_body(pass) {
        let stubs = node.damage.stubs();
        if !stubs.is_empty() && stubs != tried {
            if let Err(error) = rescue_bodies(gateway, &directory, &stubs).await {
                tracing::warn!(%error, "cannot read the quarantined data in {path}");
            }
            tried = stubs;
        }
        tokio::time::sleep(POLL_INTERVAL).await;
    }
    match directory.delete_quarantined() {
        Ok(()) => tracing::info!("rejoined the cluster and deleted the quarantined data"),
        Err(error) => tracing::warn!(%error, "cannot delete the quarantined data in {path}"),
    }
}

async fn rescue_bodies(
    gateway: &Gateway,
    directory: &DataDirectory,
    stubs: &[Bytes],
) -> anyhow::Result<()> {
    for path in directory.quarantined_stores() {
        let open = move || RocksStore::open(&path, &Options::default());
        let old = tokio::task::spawn_blocking(open).await??.handle();
        let repaired = gateway.repair_from(&old, stubs.to_vec()).await;
        tokio::task::spawn_blocking(move || drop(old)).await?;
        repaired?;
    }
    Ok(())
}
