//! Finishes work items that were abandoned because their request was cancelled or their node
//! failed.

use std::time::Duration;

use squorum_cluster::stopped;
use squorum_meta::WorkItem;
use squorum_store::Store;
use tokio::sync::watch;

use crate::proposals::{MetaHandle, WorkDriver};

/// Maximum number of work items to process in one round.
const ITEMS_MAX: usize = 256;
/// Delay before each round. It gives the request that created a work item time to finish the item
/// itself.
const ROUND_PAUSE: Duration = Duration::from_secs(1);
/// Interval between rounds when no new work is signalled.
const ROUND_INTERVAL: Duration = Duration::from_secs(10);

pub(crate) struct Controller<S> {
    pub(crate) meta: MetaHandle<S>,
    pub(crate) work: WorkDriver<S>,
}

impl<S: Store> Controller<S> {
    /// Finishes work items left over from before a restart or from cancelled requests, until
    /// shutdown.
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

    /// Drives each item to completion. Returns `true` if the round was full and every item
    /// completed, in which case the next round should start immediately.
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
