//! Lets the store and the log use the formats that the feature level allows.

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};

use squorum_log::Log;
use squorum_queue::describe_row;
use squorum_store::{StateStore, Store};
use squorum_types::Feature;
use tokio::sync::watch;

/// Cheap to clone.
#[derive(Clone, Debug)]
pub struct StorageFormats {
    store: StateStore,
    log: Log,
    /// Whether the node has learned the feature level of its cluster.
    is_known: Arc<watch::Sender<bool>>,
    has_stubs: Arc<AtomicBool>,
}

impl StorageFormats {
    pub fn new(store: StateStore, log: Log) -> StorageFormats {
        StorageFormats {
            store,
            log,
            is_known: Arc::default(),
            has_stubs: Arc::default(),
        }
    }

    /// Enables the formats of a level that the node has stored durably, or that its cluster was
    /// bootstrapped with.
    pub fn enable(&self, level: u32) {
        if Feature::Repair.is_enabled_at(level) {
            self.store.enable_stubs(describe_row);
            self.log.enable_seals();
            self.has_stubs.store(true, Ordering::Relaxed);
            self.mark_known();
        }
        if Feature::BodyFiles.is_enabled_at(level) {
            self.store.enable_body_files();
        }
    }

    pub(crate) fn has_stubs(&self) -> bool {
        self.has_stubs.load(Ordering::Relaxed)
    }

    pub fn mark_known(&self) {
        self.is_known
            .send_if_modified(|it| !std::mem::replace(it, true));
    }

    pub(crate) async fn known(&self) {
        // The sender cannot be dropped, because `self` owns it.
        let _ = self.is_known.subscribe().wait_for(|it| *it).await;
    }
}
