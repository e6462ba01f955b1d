//! Empties this node's caches after a restore, and then lets it serve requests again.

use std::sync::Arc;

use crate::node::Node;

pub(super) async fn run(node: Arc<Node>) {
    loop {
        let restore = node.meta.fence.next_finished().await;
        let kms_cluster_id = restore.kms_cluster_id.unwrap_or(node.cluster_id);
        node.encryptor.forget_keys(kms_cluster_id).await;
        node.cluster_keys.forget_cached();
        node.traffic.forget_queues();
        node.management.forget_queues().await;
        if let Some(stored_bytes) = &node.quotas.stored_bytes {
            stored_bytes.forget_owners();
        }
        node.meta.fence.adopt(restore.number);
        node.meta.wake_workers();
    }
}
