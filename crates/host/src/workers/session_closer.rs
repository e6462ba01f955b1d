//! Tells the shards that this node has restarted.
//!
//! A shard does not dead-letter a message while a gateway can still undo its last receive. The earlier
//! processes of this node can no longer do so, and their messages need not wait for them.

use std::sync::Arc;
use std::time::Duration;

use futures::future::join_all;
use squorum_node::requests::OperationError;
use squorum_node::shards::ShardHandle;
use squorum_proto::queue::EndEarlierSessions;
use squorum_proto::queue::command::Operation;
use squorum_types::Feature;
use tokio::time::sleep;

use crate::node::Node;

const RETRY_PAUSE: Duration = Duration::from_millis(500);

pub(super) async fn run(node: Arc<Node>) {
    while node.meta.confirm().await.is_err() {
        sleep(RETRY_PAUSE).await;
    }
    if node.meta.has_feature(Feature::ConfirmedReceives) {
        join_all(node.shards.iter().filter(|it| it.is_open()).map(close)).await;
    }
}

async fn close(shard: &ShardHandle) {
    let node = shard.node().0;
    let end = || Operation::EndEarlierSessions(EndEarlierSessions { node });
    // A shard that rejects the command is below the feature level, and awaits no confirmations.
    while let Err(OperationError::Failed(_)) = shard.session.propose(end()).await {
        sleep(RETRY_PAUSE).await;
    }
}
