//! Counts the acknowledged messages that a shard removes without a consumer deleting them.

use std::ops::AddAssign;

/// Numbers of discarded messages, by reason. They are not part of the replicated state.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Discards {
    /// The retention period ended.
    pub retention: u64,
    /// The queue was purged.
    pub purge: u64,
    /// The queue was deleted, either with the message in it or while the message was on its way there.
    pub queue_deleted: u64,
    /// A FIFO queue or topic had already accepted the deduplication id.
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
