//! Keeps trying to repair the stubs that this node knows of.

use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use futures::future::BoxFuture;
use squorum_cluster::tasks::warn_on_error;
use squorum_queue::{FoundBody, StubRow, find_body, shard_of_key};
use squorum_store::{StateStore, StoreError};
use tokio::time::sleep;

use super::fetch::STUBS_PER_REQUEST;
use crate::damage::RepairOutcome;
use crate::operations::Gateway;

const ROUND_PAUSE: Duration = Duration::from_millis(200);

impl Gateway {
    /// Returns the task that keeps trying to repair the known stubs.
    #[inline(never)]
    pub fn run_repairer(self: Arc<Self>) -> BoxFuture<'static, ()> {
        Box::pin(async move {
            let damage = &self.node.damage;
            loop {
                let Some(mut keys) = damage.due_stubs(STUBS_PER_REQUEST) else {
                    damage.found.notified().await;
                    continue;
                };
                keys.sort();
                let repaired = self.repair_durably(&keys).await;
                warn_on_error("could not repair damaged messages; will retry", repaired);
                sleep(ROUND_PAUSE).await;
            }
        })
    }

    async fn repair_durably(&self, keys: &[Bytes]) -> Result<(), StoreError> {
        if self.repair(keys).await?.contains(&RepairOutcome::Repaired) {
            self.flush_store().await?;
        }
        Ok(())
    }

    /// Fills stubs from the store that this node used before it rebuilt itself.
    pub async fn repair_from(&self, old: &StateStore, keys: Vec<Bytes>) -> Result<(), StoreError> {
        let (store, apply_on) = (&self.node.store, self.node.apply_on);
        for key in keys {
            let (store, old, shard) = (store.clone(), old.clone(), shard_of_key(&key));
            let find = move || {
                let row = StubRow::read(&store, &key).ok()??;
                match find_body(&old, &key, row.body()).ok()? {
                    FoundBody::Intact(envelope) => Some((row, envelope)),
                    FoundBody::Damaged | FoundBody::Absent => None,
                }
            };
            if let Some((shard, found)) = shard.zip(apply_on.run(find).await) {
                self.fill_stubs(shard, vec![found]).await?;
            }
        }
        self.flush_store().await
    }
}
