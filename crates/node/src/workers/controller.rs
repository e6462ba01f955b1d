//! Finishes propagating queue changes to the shards when the original request could not, because it
//! was cancelled or its node failed.

use std::time::Duration;

use squorum_cluster::stopped;
use squorum_meta::WorkItem;
use squorum_store::Store;
use tokio::sync::watch;

use crate::proposals::{MetaHandle, WorkDriver};

/// Maximum number of work items to read and process at a time.
const ITEMS_MAX: usize = 256;
/// How long to wait before looking at new work items. This gives the request that created an item
/// time to finish it.
const ROUND_PAUSE: Duration = Duration::from_secs(1);
/// How often to check for work items in the absence of a notification.
const ROUND_INTERVAL: Duration = Duration::from_secs(10);

pub(crate) struct Controller<S> {
    pub(crate) meta: MetaHandle<S>,
    pub(crate) work: WorkDriver<S>,
}

impl<S: Store> Controller<S> {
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
        let more = match self.meta.work(None, ITEMS_MAX) {
            Ok(items) => self.finish(items).await,
            Err(error) => {
                tracing::warn!(%error, "could not read the pending queue changes");
                false
            }
        };
        if !more {
            let _ = tokio::time::timeout(ROUND_INTERVAL, self.meta.new_work()).await;
            tokio::time::sleep(ROUND_PAUSE).await;
        }
    }

    /// Processes the given work items. Returns `true` if the caller should fetch more immediately,
    /// which is the case when we were given a full page of items and completed all of them.
    async fn finish(&self, items: Vec<WorkItem>) -> bool {
        let mut more = items.len() == ITEMS_MAX;
        for item in items {
            if self.work.is_driven(&item) {
                more = false;
            } else if let Err(error) = self.work.drive(item.queue, item.kind).await {
                tracing::warn!(%error, queue = %item.queue, "could not apply a queue change to all shards; will retry");
                more = false;
            }
        }
        more
    }
}
