//! Deletes the data that a node has set aside, once the cluster no longer needs it.

use std::sync::Arc;
use std::time::Duration;

use squorum_management::ManagedNode;
use squorum_store::Store;
use squorum_store_rocksdb::{Options, RocksStore};
use squorum_types::NodeId;

use crate::data_directory::DataDirectory;

const POLL_INTERVAL: Duration = Duration::from_millis(500);

/// Waits until this node has rejoined the cluster under its new ID and replaced the old one. It then
/// takes the bodies that it could get from no other member, and deletes the quarantined data.
pub(crate) async fn delete_quarantined(
    node: Arc<ManagedNode>,
    lost: NodeId,
    directory: DataDirectory,
) {
    node.replaced(lost).await;
    let path = directory.path().display();
    let rescued = rescue_bodies(&node, &directory).await;
    match rescued.and_then(|()| Ok(directory.delete_quarantined()?)) {
        Ok(()) => tracing::info!("rejoined the cluster and deleted the quarantined data"),
        Err(error) => tracing::warn!(%error, "cannot delete the quarantined data in {path}"),
    }
}

async fn rescue_bodies(node: &ManagedNode, directory: &DataDirectory) -> anyhow::Result<()> {
    let stubs = loop {
        match node.gateway().known_stubs() {
            Some(stubs) if stubs.is_empty() => return Ok(()),
            Some(stubs) => break stubs,
            None => tokio::time::sleep(POLL_INTERVAL).await,
        }
    };
    for path in directory.quarantined_stores() {
        let open = move || RocksStore::open(&path, &Options::default());
        // A store that does not open stays, so that an expert can still look at it.
        let old = tokio::task::spawn_blocking(open).await??.handle();
        let repaired = node.gateway().repair_from(&old, stubs.clone()).await;
        tokio::task::spawn_blocking(move || drop(old)).await?;
        repaired?;
    }
    Ok(())
}
