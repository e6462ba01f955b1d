//! Tracks the partitions that have a report or a loan for another partition.
//!
//! Only a leader takes partitions from the set. A follower's set therefore includes everything that
//! the leader may have failed to send.

use std::collections::BTreeSet;

use squorum_types::PartitionId;

use super::ReadinessIndex;

impl ReadinessIndex {
    /// Removes and returns the partitions that have unsent notices, except those in `busy`.
    pub(crate) fn take_unsent_credit(&self, busy: &BTreeSet<PartitionId>) -> Vec<PartitionId> {
        let mut inner = self.shared.inner.lock();
        let taken = inner.unsent_credit.extract_if(.., |it| !busy.contains(it));
        taken.collect()
    }

    /// Records that a partition's notices could not be sent.
    pub(crate) fn return_unsent_credit(&self, partition: PartitionId) {
        self.shared.inner.lock().unsent_credit.insert(partition);
    }

    /// Waits until a partition may have a new notice.
    pub(crate) async fn credit_changed(&self) {
        self.shared.credit_changed.notified().await;
    }
}
