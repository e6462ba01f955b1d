use std::time::Duration;

use squorum_consensus::ApplyOn;
use squorum_store::{Store, StoreError};
use tokio::sync::watch;

use super::Incarnations;
use super::notes::write_notes;
use crate::stopped;

/// Between two looks at what the members have acknowledged.
const INTERVAL: Duration = Duration::from_secs(1);

/// Writes what is noted of the members. A new start is on disk at once, the rest with the next checkpoint.
#[derive(Debug)]
pub struct NotesKeeper<S> {
    pub starts: Incarnations,
    pub store: S,
    pub apply_on: ApplyOn,
}

impl<S: Store> NotesKeeper<S> {
    /// Runs until `shutdown`.
    pub async fn run(self, mut shutdown: watch::Receiver<bool>) {
        let mut admissions = self.starts.members.watch_admissions();
        let mut written = self.starts.notes();
        loop {
            let has_admitted = tokio::select! {
                _ = admissions.changed() => true,
                () = tokio::time::sleep(INTERVAL) => false,
                () = stopped(&mut shutdown) => return,
            };
            let notes = self.starts.notes();
            if notes == written {
                continue;
            }
            let (store, noted) = (self.store.clone(), notes.clone());
            let write = move || -> Result<(), StoreError> {
                write_notes(&store, &noted)?;
                if has_admitted { store.flush() } else { Ok(()) }
            };
            match self.apply_on.run(write).await {
                Ok(()) => written = notes,
                // The store's failures end the node by themselves.
                Err(error) => tracing::warn!(%error, "the members cannot be noted"),
            }
        }
    }
}
