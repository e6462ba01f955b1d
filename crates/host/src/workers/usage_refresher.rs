//! Reads the stored bytes of all shards, on a node that lacks some of them.
//!
//! The shards are read only while requests depend on the result, so an idle node sends nothing.

use std::sync::Arc;

use squorum_node::quotas::{ClusterUsage, REJECT_AGE_MAX, StoredBytes};
use squorum_proto::gateway::ReplicaTopic;
use squorum_types::AccountId;

use crate::node::Node;

/// Ends at once if there is no storage quota.
pub(super) async fn run(node: Arc<Node>) {
    let Some(stored) = &node.quotas.stored_bytes else {
        return;
    };
    let (mut membership, mut is_wanted) = (node.membership.clone(), false);
    loop {
        let age = stored.cluster.lock().as_ref().map(ClusterUsage::age);
        if node.gateway.stores_everything() {
            *stored.cluster.lock() = None;
        } else if age.is_none_or(|age| is_wanted && age > REJECT_AGE_MAX) {
            read_usage(&node, stored).await;
        }
        stored.refreshed.notify_waiters();
        is_wanted = tokio::select! {
            biased;
            () = stored.wanted.notified() => true,
            () = membership.changed() => false,
        };
    }
}

async fn read_usage(node: &Node, stored: &StoredBytes) {
    stored
        .cluster
        .lock()
        .get_or_insert_default()
        .begin_refresh();
    let reports = node
        .gateway
        .read_all_shards(ReplicaTopic::StoredBytes)
        .await;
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
