//! Keeps trying to repair the stubs that this node knows of.

use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use futures::future::BoxFuture;
use squorum_cluster::stopped;
use squorum_queue::{FoundBody, StubRow, find_body, shard_of_key};
use squorum_store::{StateStore, StoreError};
use tokio::sync::watch;
use tokio::time::sleep;

use super::fetch::STUBS_PER_REQUEST;
use crate::damage::{Damage, RepairOutcome};
use crate::operations::{Gateway, WeakGateway};

const ROUND_PAUSE: Duration = Duration::from_millis(200);

pub struct Repairer {
    pub gateway: WeakGateway,
    pub damage: Arc<Damage>,
}

impl Repairer {
    #[inline(never)]
    pub fn run(self, mut shutdown: watch::Receiver<bool>) -> BoxFuture<'static, ()> {
        Box::pin(async move {
            tokio::select! {
                biased;
                () = stopped(&mut shutdown) => {}
                () = self.repair_repeatedly() => {}
            }
        })
    }

    async fn repair_repeatedly(&self) {
        loop {
            let Some(mut keys) = self.damage.due_stubs(STUBS_PER_REQUEST) else {
                self.damage.found.notified().await;
                continue;
            };
            keys.sort();
            if let Some(gateway) = self.gateway.get()
                && let Err(error) = gateway.repair_durably(&keys).await
            {
                tracing::warn!(%error, "could not repair damaged messages; will retry");
            }
            sleep(ROUND_PAUSE).await;
        }
    }
}

impl Gateway {
    async fn repair_durably(&self, keys: &[Bytes]) -> Result<(), StoreError> {
        if self.repair(keys).await?.contains(&RepairOutcome::Repaired) {
            self.flush_store().await?;
        }
        Ok(())
    }

    /// Fills stubs from the store that this node used before it rebuilt itself.
    pub async fn repair_from(&self, old: &StateStore, keys: Vec<Bytes>) -> Result<(), StoreError> {
        let (store, apply_on) = (&self.groups.store, self.groups.apply_on);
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
