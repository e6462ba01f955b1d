//! Handles state store corruption that is detected while the node is running.
//!
//! When a read finds corrupt data, the process writes a marker file and exits. If the marker file
//! exists at startup, the node verifies the whole store before using it. Any corruption found at
//! that point is handled by the [`storage`](crate::storage) module.
//!
//! A single-node cluster is an exception, because it has no other replica to recover from. In that
//! case, the node keeps running and serves the data that is still readable.

use std::fs::{self, File};
use std::io;
use std::path::{Path, PathBuf};
use std::time::Duration;

use squorum_store_rocksdb::{Damage, RocksStore};

use crate::failure::fatal;

const MARKER: &str = "check-state";
const INTERVAL: Duration = Duration::from_secs(1);

/// Monitors the state store for corruption.
#[derive(Clone, Debug)]
pub(crate) struct CorruptionMonitor {
    corruption: Damage,
    marker: PathBuf,
}

impl CorruptionMonitor {
    pub(crate) fn new(store: &RocksStore, data_directory: &Path) -> CorruptionMonitor {
        CorruptionMonitor {
            corruption: store.damage(),
            marker: data_directory.join(MARKER),
        }
    }

    /// Polls the state store and aborts the process once corruption has been detected.
    pub(crate) async fn run(self) {
        loop {
            tokio::time::sleep(INTERVAL).await;
            if let Some(corruption) = self.corruption.first() {
                self.write_marker();
                fatal(corruption);
            }
        }
    }

    /// Writes the marker file if corruption has been detected.
    ///
    /// Call this before the process exits for any reason other than a signal.
    pub(crate) fn write_marker(&self) {
        let Some(corruption) = self.corruption.first() else {
            return;
        };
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
