use crate::raft_types::{LogId, SnapshotMeta, StoredMembership};

/// The last applied log ID and the membership of a group.
///
/// This is written in the same batch as the state machine's rows, so the two remain consistent
/// after a crash.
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
