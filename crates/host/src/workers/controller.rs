//! Finishes propagating queue changes to the shards when the original request could not, because it
//! was cancelled or its node failed.

use std::sync::Arc;
use std::time::Duration;

use futures::future::join_all;
use squorum_cluster::tasks::warn_on_error;
use tokio::time::{sleep, timeout};

use crate::node::Node;

/// Maximum number of work items in progress. Their commands share log entries.
const ITEMS_MAX: usize = 256;
/// How long to wait before looking at new work items. This gives the request that created an item
/// time to finish it.
const ROUND_PAUSE: Duration = Duration::from_secs(1);
/// How often to check for work items in the absence of a notification.
const ROUND_INTERVAL: Duration = Duration::from_secs(10);

pub(super) async fn run(node: Arc<Node>) {
    let mut leadership = node.meta.group.watch_leadership();
    while leadership.wait_for(|it| it.ready_to_serve).await.is_ok() {
        node.meta.fence.opened().await;
        finish_all(&node).await;
        let _ = timeout(ROUND_INTERVAL, node.meta.new_work()).await;
        sleep(ROUND_PAUSE).await;
    }
}

/// Pages through all items, because some may be waiting for a shard that has no majority.
async fn finish_all(node: &Node) {
    let (what, mut after) = ("could not read the pending queue changes", None);
    while let Some(items) = warn_on_error(what, node.meta.work(after, ITEMS_MAX)) {
        let idle = items.iter().filter(|item| !node.work.is_driven(item));
        let finished = idle.map(async |item| {
            let (queue, driven) = (item.queue, node.work.drive(item.queue, item.kind).await);
            warn_on_error(
                format_args!("could not apply a change of queue {queue} to all shards; will retry"),
                driven,
            );
        });
        join_all(finished).await;
        match items.get(ITEMS_MAX - 1) {
            Some(last) => after = Some((last.queue, last.kind)),
            None => return,
        }
    }
}
