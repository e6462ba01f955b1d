//! Counts the messages that the shard discards without a consumer having deleted them.

use std::ops::AddAssign;

/// Number of discarded messages for each reason. These counters are not part of the replicated
/// state.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Discards {
    /// Messages whose retention period expired.
    pub retention: u64,
    /// Messages removed by a purge.
    pub purge: u64,
    /// Messages that were discarded because their queue was deleted. This includes messages that
    /// were still on their way to the queue.
    pub queue_deleted: u64,
    /// Messages that a FIFO queue or topic discarded because it had already seen their
    /// deduplication ID.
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
