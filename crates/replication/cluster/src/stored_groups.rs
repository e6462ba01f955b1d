//! Records which Raft groups have been in this node's write-ahead log, so that the node notices at
//! startup if the log has lost one.
//!
//! The placement cannot serve this purpose, because it lists a node before that node has received
//! its replica. A group never leaves the log, because a deleted replica leaves a tombstone there.

use std::time::Duration;

use squorum_consensus::ApplyOn;
use squorum_log::Log;
use squorum_proto::cluster as proto;
use squorum_store::{StateStore, StoreError, View};
use squorum_types::GroupId;
use tokio::time::sleep;

use crate::tasks::warn_on_error;
use crate::{LocalRow, MembershipWatch};

const INTERVAL: Duration = Duration::from_millis(500);

/// The task that keeps the list of groups up to date. It writes no list while the log has only the
/// initial groups, which are checked anyway.
#[derive(Debug)]
pub struct StoredGroupsWriter {
    pub log: Log,
    pub store: StateStore,
    pub membership: MembershipWatch,
    pub apply_on: ApplyOn,
}

impl StoredGroupsWriter {
    pub async fn run(self) {
        let mut written = Vec::new();
        loop {
            let mut groups = self.log.groups();
            // Only entries and votes are synced promptly.
            groups.retain(|group| {
                let state = self.log.state(*group);
                state.last.is_some() || state.vote.is_some() || state.tombstone.is_some()
            });
            let submitted = self.log.submitted();
            sleep(INTERVAL).await;
            let membership = self.membership.get();
            let is_initial =
                |group: &GroupId| membership.placement.initial_groups().any(|it| it == *group);
            let is_needed = groups != written && !groups.iter().all(is_initial);
            if !is_needed || !self.log.has_synced(submitted) {
                continue;
            }
            let store = self.store.clone();
            let write = move || write_stored_groups(&store, &groups).map(|()| groups);
            // Store failures are detected elsewhere and shut down the node.
            let saved = self.apply_on.run(write).await;
            if let Some(groups) = warn_on_error("could not save the list of replicas", saved) {
                written = groups;
            }
        }
    }
}

pub(super) fn read_stored_groups<V: View>(store: &V) -> Result<Vec<GroupId>, StoreError> {
    let stored: Option<proto::StoredGroups> = LocalRow::StoredGroups.read(store)?;
    let groups = stored.unwrap_or_default().groups;
    Ok(groups.into_iter().map(GroupId).collect())
}

/// Writes the list, which becomes durable at the next flush.
pub(super) fn write_stored_groups(
    store: &StateStore,
    groups: &[GroupId],
) -> Result<(), StoreError> {
    let groups = groups.iter().map(|group| group.0).collect();
    LocalRow::StoredGroups.write(store, &proto::StoredGroups { groups })
}
