//! Tells the shards that this node has restarted.
//!
//! A shard does not dead-letter a message while a gateway can still undo its last receive. The earlier
//! processes of this node can no longer do so, and their messages need not wait for them.

use std::time::Duration;

use futures::future::join_all;
use squorum_cluster::stopped;
use squorum_node::proposals::MetaHandle;
use squorum_node::requests::OperationError;
use squorum_node::shards::{ShardHandle, Shards};
use squorum_proto::queue::EndEarlierSessions;
use squorum_proto::queue::command::Operation;
use squorum_types::Feature;
use tokio::sync::watch;
use tokio::time::sleep;

const RETRY_PAUSE: Duration = Duration::from_millis(500);

pub(crate) struct SessionCloser {
    pub(crate) meta: MetaHandle,
    pub(crate) shards: Shards,
}

impl SessionCloser {
    pub(crate) async fn run(self, mut shutdown: watch::Receiver<bool>) {
        tokio::select! {
            biased;
            () = stopped(&mut shutdown) => {}
            () = self.close_all() => {}
        }
    }

    async fn close_all(&self) {
        while self.meta.confirm().await.is_err() {
            sleep(RETRY_PAUSE).await;
        }
        if self.meta.has_feature(Feature::ConfirmedReceives) {
            join_all(self.shards.iter().filter(|it| it.is_open()).map(close)).await;
        }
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
