//! The effects of a shard's past and current restores on ordinary commands.

use squorum_proto::queue::{RestoreProgress, RestoreStage, ShardRow};

/// Accessors for the restore state in a shard's row. They also work for a shard that has never been
/// restored.
pub(crate) trait RestoreState {
    fn progress(&self) -> RestoreProgress;

    /// Returns the number of the last restore that replaced the log clock.
    fn clock_restore(&self) -> u32;

    /// Returns the lowest sequence number that a new message can have.
    fn seq_floor(&self) -> u64;

    fn is_incomplete(&self) -> bool {
        let stage = self.progress().stage();
        matches!(stage, RestoreStage::Clearing | RestoreStage::Loading)
    }

    fn is_being_restored(&self) -> bool {
        self.is_incomplete() || self.progress().stage() == RestoreStage::Closed
    }

    /// Returns `true` if the shard accepts an ordinary command from a gateway whose last finished
    /// restore is `number`. The IDs in any other gateway's command may refer to different queues.
    fn accepts(&self, number: u32) -> bool {
        !self.is_being_restored() && self.progress().number == number
    }
}

impl RestoreState for ShardRow {
    fn progress(&self) -> RestoreProgress {
        let progress = self.restore.as_ref().and_then(|row| row.progress);
        progress.unwrap_or_default()
    }

    fn clock_restore(&self) -> u32 {
        self.restore.as_ref().map_or(0, |row| row.clock_restore)
    }

    fn seq_floor(&self) -> u64 {
        self.restore.as_ref().map_or(0, |row| row.seq_floor)
    }
}
