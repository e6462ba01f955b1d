//! Makes the mappings that were stored before feature level 18 stop when their owner is removed. This
//! runs on the leader of the metadata group, and keeps running because a restore can bring such
//! records back.

use std::error::Error;
use std::time::Duration;

use squorum_functions::{Assignment, PushHost};
use squorum_identities::OwnerRemovals;
use squorum_records::Change;
use squorum_types::Feature;
use tokio::time::sleep;

use super::jobs::{mapping_key, mapping_pages};

/// Minimum time between two rounds.
const INTERVAL_MIN: Duration = Duration::from_secs(2);
const MAPPINGS_PER_CHANGE: usize = 16;

pub(super) async fn run(host: &dyn PushHost) {
    let mut assignment = Assignment::default();
    loop {
        assignment = host.next_assignment(&assignment).await;
        if assignment.leads_metadata && Feature::OwnerRemoval.is_enabled_at(host.feature_level()) {
            if let Err(error) = Box::pin(round(host)).await {
                tracing::debug!(%error, "could not bind the mappings to their owners");
                assignment = Assignment::default();
            }
            sleep(INTERVAL_MIN).await;
        }
    }
}

/// Skips the mappings whose owner is already gone, because the upgrade must not stop them.
async fn round(host: &dyn PushHost) -> Result<(), Box<dyn Error + Send + Sync>> {
    let (mut pages, mut removals) = (mapping_pages(), OwnerRemovals::default());
    while let Some(page) = pages.next(host).await? {
        let mut due = Vec::new();
        for mut mapping in page.into_iter().filter(|it| !it.value.stops_with_owner) {
            if removals.is_removed(host, &mapping.value)? == Some(false) {
                mapping.value.stops_with_owner = true;
                due.push(mapping);
            }
        }
        for mappings in due.chunks(MAPPINGS_PER_CHANGE) {
            let change = (mappings.iter()).fold(Change::default(), |change, it| {
                change.put(&mapping_key(&it.value), it)
            });
            host.commit(change).await?;
            tracing::info!(count = mappings.len(), "bound mappings to their owners");
        }
    }
    Ok(())
}
