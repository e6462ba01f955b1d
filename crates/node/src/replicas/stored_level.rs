use std::sync::Arc;
use std::sync::atomic::{AtomicU32, Ordering};

use squorum_consensus::ApplyOn;
use squorum_store::Store;

/// The feature level of the metadata group that is durable in this node's state store. Cheap to
/// clone.
#[derive(Clone, Debug)]
pub(crate) struct StoredLevel(Arc<AtomicU32>);

impl StoredLevel {
    pub(crate) fn new(level: u32) -> StoredLevel {
        StoredLevel(Arc::new(AtomicU32::new(level)))
    }

    pub(crate) fn get(&self) -> u32 {
        self.0.load(Ordering::Relaxed)
    }

    /// Flushes the state store to make `level` durable. The local metadata replica must already
    /// have reached `level`.
    pub(crate) async fn store<S: Store>(&self, level: u32, store: &S, apply_on: ApplyOn) {
        if level <= self.get() {
            return;
        }
        let flushed = store.clone();
        match apply_on.run(move || flushed.flush()).await {
            Ok(()) => self.0.store(level, Ordering::Relaxed),
            // A warning is enough, because a store failure shuts down the node through another
            // path.
            Err(error) => tracing::warn!(%error, "could not write the feature level to disk"),
        }
    }
}
