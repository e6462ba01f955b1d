//! Completes an incoming snapshot in which the leader had to send stubs.

use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use futures::FutureExt;
use futures::future::BoxFuture;
use parking_lot::Mutex;
use squorum_consensus::SnapshotRepair;
use squorum_queue::StubRow;
use squorum_store::{StateStore, StoreError};
use tokio::time::timeout;

use crate::damage::Damage;
use crate::operations::WeakGateway;
use crate::replicas::StorageFormats;

/// Maximum number of stubs that are repaired before the replica counts as complete.
const STUBS_MAX: usize = 10_000;
const FORMATS_TIMEOUT: Duration = Duration::from_secs(2);
const REPAIR_TIMEOUT: Duration = Duration::from_secs(30);

#[derive(Debug)]
pub struct IncomingStubs {
    pub store: StateStore,
    pub damage: Arc<Damage>,
    pub formats: StorageFormats,
    pub gateway: WeakGateway,
    pub keys: Mutex<Vec<Bytes>>,
}

impl IncomingStubs {
    pub fn for_another_shard(&self) -> IncomingStubs {
        IncomingStubs {
            store: self.store.clone(),
            damage: Arc::clone(&self.damage),
            formats: self.formats.clone(),
            gateway: self.gateway.clone(),
            keys: Mutex::default(),
        }
    }

    /// Runs while the leader still waits, so that no other replica is removed in the meantime.
    async fn repair(&self) -> Result<(), StoreError> {
        let keys = std::mem::take(&mut *self.keys.lock());
        if keys.is_empty() {
            return Ok(());
        }
        self.damage.add_unknown_stubs();
        let Some(gateway) = self.gateway.get() else {
            return Ok(());
        };
        gateway.repair(&keys).await?;
        gateway.flush_store().await
    }
}

impl SnapshotRepair for IncomingStubs {
    fn begin(&self) -> BoxFuture<'_, ()> {
        self.keys.lock().clear();
        // A new node does not know at first that it may write bodies to files.
        timeout(FORMATS_TIMEOUT, self.formats.known())
            .map(drop)
            .boxed()
    }

    fn row(&self, key: &[u8], value: Bytes) -> Result<Bytes, StoreError> {
        let Some(stub) = StubRow::decode(key, &value) else {
            return Ok(value);
        };
        // The snapshot is about to replace what may be the last intact copy.
        if let Some(row) = stub.fill_from(&self.store)? {
            return Ok(row);
        }
        let mut keys = self.keys.lock();
        let is_first = keys.is_empty();
        if keys.len() < STUBS_MAX {
            keys.push(stub.key().clone());
        }
        drop(keys);
        if is_first {
            // The store is flushed before the installation, so a crash does not hide the stubs.
            self.damage.add_unknown_stubs();
            self.damage.save(&self.store)?;
        }
        Ok(value)
    }

    fn installed(&self) -> BoxFuture<'_, ()> {
        Box::pin(async {
            if let Ok(Err(error)) = timeout(REPAIR_TIMEOUT, self.repair()).await {
                tracing::warn!(%error, "could not repair the damaged messages of a snapshot");
            }
        })
    }
}
