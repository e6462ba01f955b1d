//! Handles damage to the state store that a running node cannot repair.
//!
//! The process writes a marker file and ends. If the marker file exists at startup, the node verifies
//! the whole store before using it. Any corruption found at that point is handled by the
//! [`storage`](crate::storage) module.
//!
//! If a reader meets the damage, the process aborts at once. If a scrub finds it first, the node keeps
//! serving until the others can rebuild it, and then restarts itself.
//!
//! A single-node cluster is an exception, because it has no other replica to recover from. In that
//! case, the node keeps running and serves the data that is still readable.

use std::fs::{self, File};
use std::io;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::Duration;

use squorum_management::ManagedNode;
use squorum_store_rocksdb::{Damage, RocksStore};

use crate::configuration::Configuration;
use crate::failure::{fatal, restart};

const MARKER: &str = "check-state";
const INTERVAL: Duration = Duration::from_secs(1);

/// Monitors the state store for corruption.
#[derive(Clone, Debug)]
pub(crate) struct CorruptionMonitor {
    corruption: Damage,
    marker: PathBuf,
    /// Whether the node could find other members after giving up its data.
    can_rebuild: bool,
}

impl CorruptionMonitor {
    pub(crate) fn new(store: &RocksStore, configuration: &Configuration) -> CorruptionMonitor {
        CorruptionMonitor {
            corruption: store.damage(),
            marker: configuration.data_dir.join(MARKER),
            can_rebuild: configuration.has_other_seeds(),
        }
    }

    /// Polls the state store and aborts the process once a reader has met corruption.
    pub(crate) async fn run(self) {
        if !self.can_rebuild {
            return;
        }
        loop {
            tokio::time::sleep(INTERVAL).await;
            if let Some(corruption) = self.corruption.first() {
                self.write_marker();
                fatal(corruption);
            }
        }
    }

    /// Restarts the process once the node has decided to rebuild itself.
    pub(crate) async fn restart_for_rebuild(self, node: Arc<ManagedNode>) {
        if !self.can_rebuild {
            return;
        }
        let damage = node.must_rebuild().await;
        node.transfer_leadership().await;
        self.write(&damage);
        restart(&damage);
    }

    /// Writes the marker file if corruption has been detected.
    ///
    /// Call this before the process exits for any reason other than a signal.
    pub(crate) fn write_marker(&self) {
        if let Some(corruption) = self.corruption.first() {
            self.write(corruption);
        }
    }

    fn write(&self, corruption: &str) {
        if let Err(error) = fs::write(&self.marker, format!("{corruption}\n")) {
            tracing::warn!(%error, "could not mark the state store as corrupt, so it will not be checked when the \
                 node next starts");
        }
    }
}

/// Verifies the whole state store if the previous run left a corruption marker.
pub(crate) fn verify_if_marked(store: &RocksStore, data_directory: &Path) -> anyhow::Result<()> {
    let marker = data_directory.join(MARKER);
    if !marker.exists() {
        return Ok(());
    }
    tracing::warn!("verifying the whole state store because the previous run found corrupt data");
    store.check()?;
    match fs::remove_file(&marker) {
        Err(error) if error.kind() != io::ErrorKind::NotFound => Err(error.into()),
        _ => Ok(File::open(data_directory)?.sync_all()?),
    }
}
