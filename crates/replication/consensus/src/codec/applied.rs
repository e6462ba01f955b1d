use crate::raft_types::{LogId, SnapshotMeta, StoredMembership};

/// How far a group's rows have come. Written in the same batch as the rows, so the two never
/// disagree, whatever a crash leaves.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub(crate) struct AppliedState {
    pub(crate) log_id: Option<LogId>,
    pub(crate) membership: StoredMembership,
}

impl AppliedState {
    pub(crate) fn snapshot_meta(&self) -> SnapshotMeta {
        SnapshotMeta {
            last_log_id: self.log_id,
            last_membership: self.membership.clone(),
        }
    }
}
