use std::time::Duration;

use squorum_consensus::ApplyOn;
use squorum_store::{StateStore, Store, StoreError};
use tokio::sync::watch;

use super::Incarnations;
use super::notes::write_notes;
use crate::stopped;

/// Interval between checks for newly acknowledged entries.
const INTERVAL: Duration = Duration::from_secs(1);

/// A background task that saves the incarnations of the other members and the entries that they
/// have acknowledged.
///
/// When a new incarnation is admitted, the task flushes the store immediately. Other changes become
/// durable at the next checkpoint.
#[derive(Debug)]
pub struct NotesWriter {
    pub incarnations: Incarnations,
    pub store: StateStore,
    pub apply_on: ApplyOn,
}

impl NotesWriter {
    /// Runs until `shutdown` is signaled, and then saves the latest changes.
    pub async fn run(self, mut shutdown: watch::Receiver<bool>) {
        let mut admissions = self.incarnations.members.watch_admissions();
        let mut written = self.incarnations.notes();
        let mut is_stopping = false;
        while !is_stopping {
            let has_admitted = tokio::select! {
                _ = admissions.changed() => true,
                () = tokio::time::sleep(INTERVAL) => false,
                () = stopped(&mut shutdown) => {
                    is_stopping = true;
                    false
                }
            };
            let notes = self.incarnations.notes();
            if notes == written {
                continue;
            }
            let (store, to_write) = (self.store.clone(), notes.clone());
            let write = move || -> Result<(), StoreError> {
                write_notes(&store, &to_write)?;
                if has_admitted { store.flush() } else { Ok(()) }
            };
            match self.apply_on.run(write).await {
                Ok(()) => written = notes,
                // We only need to log this error. Store failures are detected elsewhere and shut
                // down the node.
                Err(error) => {
                    tracing::warn!(%error, "could not save the information that is used to verify the identity of \
                         other members")
                }
            }
        }
    }
}
