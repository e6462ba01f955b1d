use std::sync::Arc;
use std::sync::atomic::{AtomicU32, Ordering};

use squorum_consensus::ApplyOn;
use squorum_store::Store;

/// The feature level of meta that this node would find on its disk after a crash. Cheap to clone.
#[derive(Clone, Debug)]
pub(crate) struct StoredLevel(Arc<AtomicU32>);

impl StoredLevel {
    pub(crate) fn new(level: u32) -> StoredLevel {
        StoredLevel(Arc::new(AtomicU32::new(level)))
    }

    pub(crate) fn get(&self) -> u32 {
        self.0.load(Ordering::Relaxed)
    }

    /// `level`: of meta's replica here, so that a flush has it.
    pub(crate) async fn store<S: Store>(&self, level: u32, store: &S, apply_on: ApplyOn) {
        if level <= self.get() {
            return;
        }
        let flushed = store.clone();
        match apply_on.run(move || flushed.flush()).await {
            Ok(()) => self.0.store(level, Ordering::Relaxed),
            // The store's failures end the node by themselves.
            Err(error) => tracing::warn!(%error, "the feature level is not on disk yet"),
        }
    }
}
