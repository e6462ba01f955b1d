use std::sync::Arc;
use std::sync::atomic::{AtomicU32, Ordering};

use squorum_consensus::ApplyOn;
use squorum_store::{StateStore, Store};

/// Tracks the metadata group's feature level as of the last time this node flushed it to disk.
/// Cheap to clone.
#[derive(Clone, Debug)]
pub struct StoredLevel(Arc<AtomicU32>);

impl StoredLevel {
    pub fn new(level: u32) -> StoredLevel {
        StoredLevel(Arc::new(AtomicU32::new(level)))
    }

    pub fn get(&self) -> u32 {
        self.0.load(Ordering::Relaxed)
    }

    /// Flushes the state store to make `level` durable. The local metadata replica must already
    /// have reached `level`.
    pub async fn store(&self, level: u32, store: &StateStore, apply_on: ApplyOn) {
        if level <= self.get() {
            return;
        }
        let flushed = store.clone();
        match apply_on.run(move || flushed.flush()).await {
            Ok(()) => self.0.store(level, Ordering::Relaxed),
            // We only need to log a warning, because a state store failure stops the node anyway.
            Err(error) => tracing::warn!(%error, "could not write the feature level to disk"),
        }
    }
}
