//! Counters for accepted messages that the shard removed before a consumer deleted them.

use std::ops::AddAssign;

/// Number of discarded messages for each reason. These counters are not part of the replicated
/// state.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Discards {
    /// Messages whose retention period expired.
    pub retention: u64,
    /// Messages removed by a purge.
    pub purge: u64,
    /// Messages that were stored in a queue, or in transit to it, when the queue was deleted.
    pub queue_deleted: u64,
    /// Messages whose deduplication ID had already been accepted by a FIFO queue or topic.
    pub duplicate: u64,
}

impl AddAssign for Discards {
    fn add_assign(&mut self, other: Discards) {
        self.retention += other.retention;
        self.purge += other.purge;
        self.queue_deleted += other.queue_deleted;
        self.duplicate += other.duplicate;
    }
}
