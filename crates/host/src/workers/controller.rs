//! Finishes propagating queue changes to the shards when the original request could not, because it
//! was cancelled or its node failed.

use std::time::Duration;

use squorum_cluster::stopped;
use squorum_meta::WorkItem;
use squorum_node::proposals::MetaHandle;
use squorum_node::shards::WorkDriver;
use tokio::sync::watch;

/// Maximum number of work items to read and process at a time.
const ITEMS_MAX: usize = 256;
/// How long to wait before looking at new work items. This gives the request that created an item
/// time to finish it.
const ROUND_PAUSE: Duration = Duration::from_secs(1);
/// How often to check for work items in the absence of a notification.
const ROUND_INTERVAL: Duration = Duration::from_secs(10);

pub(crate) struct Controller {
    pub(crate) meta: MetaHandle,
    pub(crate) work: WorkDriver,
}

impl Controller {
    /// Runs until shutdown, finishing any work items that were left behind by a restart or a
    /// cancelled request.
    pub(crate) async fn run(self, mut shutdown: watch::Receiver<bool>) {
        loop {
            tokio::select! {
                () = self.round() => {}
                () = stopped(&mut shutdown) => return,
            }
        }
    }

    async fn round(&self) {
        let mut leadership = self.meta.group.watch_leadership();
        if leadership
            .wait_for(|leadership| leadership.ready_to_serve)
            .await
            .is_err()
        {
            return std::future::pending().await;
        }
        self.meta.fence.opened().await;
        // Page through all items, because some may be waiting for a shard that has no majority.
        let mut after = None;
        loop {
            let items = self.meta.work(after, ITEMS_MAX).unwrap_or_else(|error| {
                tracing::warn!(%error, "could not read the pending queue changes");
                Vec::new()
            });
            self.finish(&items).await;
            match items.get(ITEMS_MAX - 1) {
                Some(last) => after = Some((last.queue, last.kind)),
                None => break,
            }
        }
        let _ = tokio::time::timeout(ROUND_INTERVAL, self.meta.new_work()).await;
        tokio::time::sleep(ROUND_PAUSE).await;
    }

    async fn finish(&self, items: &[WorkItem]) {
        for item in items {
            if !self.work.is_driven(item)
                && let Err(error) = self.work.drive(item.queue, item.kind).await
            {
                tracing::warn!(%error, queue = %item.queue, "could not apply a queue change to all shards; will retry");
            }
        }
    }
}
