use std::time::Duration;

use squorum_consensus::ApplyOn;
use squorum_store::{StateStore, Store, StoreError};
use tokio::time::timeout;

use super::Incarnations;
use super::notes::write_notes;
use crate::tasks::{Tasks, warn_on_error};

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
    /// Runs until `tasks` is stopping, and then saves the latest changes.
    pub async fn run(self, tasks: Tasks) {
        let mut admissions = self.incarnations.members.watch_admissions();
        let mut written = self.incarnations.notes();
        let mut is_stopping = false;
        while !is_stopping {
            let admitted = tasks.unless_stopping(timeout(INTERVAL, admissions.changed()));
            let admitted = admitted.await;
            is_stopping = admitted.is_none();
            let has_admitted = matches!(admitted, Some(Ok(_)));
            let notes = self.incarnations.notes();
            if notes == written {
                continue;
            }
            let (store, to_write) = (self.store.clone(), notes.clone());
            let write = move || -> Result<(), StoreError> {
                write_notes(&store, &to_write)?;
                if has_admitted { store.flush() } else { Ok(()) }
            };
            // Store failures are detected elsewhere and shut down the node.
            let what = "could not save the incarnations of the other members";
            if warn_on_error(what, self.apply_on.run(write).await).is_some() {
                written = notes;
            }
        }
    }
}
