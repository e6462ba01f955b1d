//! Remembers past checkpoints and how much had been written to the log at each one, in order to
//! decide which entries are old enough to purge.

use std::collections::VecDeque;

/// Approximate number of checkpoints to remember. We only remember checkpoints that are spaced
/// evenly across the retained part of the log, so the history stays small no matter how often
/// checkpoints run.
const STEPS: u64 = 16;

/// `Indexes` holds the applied index of each group at one checkpoint.
#[derive(Debug)]
pub(crate) struct CheckpointHistory<Indexes> {
    kept_bytes: u64,
    /// Past checkpoints, oldest first. Each is paired with the number of bytes that had been
    /// written to the log when it was taken.
    history: VecDeque<(u64, Indexes)>,
}

impl<Indexes> CheckpointHistory<Indexes> {
    pub(crate) fn new(kept_bytes: u64) -> Self {
        CheckpointHistory {
            kept_bytes,
            history: VecDeque::new(),
        }
    }

    /// Records a checkpoint, and returns the indexes up to which the log can now be purged.
    ///
    /// The indexes come from the newest checkpoint that is older than the retained part of the log.
    /// Each checkpoint is returned at most once.
    pub(crate) fn record(&mut self, written_bytes: u64, indexes: Indexes) -> Option<Indexes> {
        let since_last = self
            .history
            .back()
            .map(|(at, _)| written_bytes.saturating_sub(*at));
        if since_last.is_none_or(|bytes| bytes >= self.kept_bytes / STEPS) {
            self.history.push_back((written_bytes, indexes));
        }
        let mut newest = None;
        while self
            .history
            .front()
            .is_some_and(|(at, _)| at + self.kept_bytes <= written_bytes)
        {
            newest = self.history.pop_front().map(|(_, indexes)| indexes);
        }
        newest
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_checkpoint_outside_the_retention_is_returned_once() {
        let mut history = CheckpointHistory::new(160);
        assert_eq!(history.record(100, vec![Some(1), None]), None);
        assert_eq!(history.record(259, vec![Some(2), Some(9)]), None);
        assert_eq!(
            history.record(260, vec![Some(3), Some(9)]),
            Some(vec![Some(1), None])
        );
        // The checkpoint at 260 bytes was not recorded, because it was too close to the checkpoint
        // at 259 bytes. We therefore get the indexes that were recorded at 259 bytes.
        assert_eq!(
            history.record(420, vec![Some(4), Some(9)]),
            Some(vec![Some(2), Some(9)])
        );
        assert_eq!(history.record(421, vec![Some(4), Some(9)]), None);
    }

    #[test]
    fn history_is_bounded_however_often_checkpoints_run() {
        let mut history = CheckpointHistory::new(1_600);
        let purge_index =
            (0..10_000).filter_map(|written| history.record(written, vec![Some(written)]));
        let purge_index: Vec<_> = purge_index.flatten().flatten().collect();
        assert_eq!(purge_index[..3], [0, 100, 200]);
        assert_eq!(purge_index.last(), Some(&8_300));
        assert!(history.history.len() as u64 <= STEPS + 1);
    }

    #[test]
    fn zero_retention_returns_the_current_checkpoint() {
        let mut history = CheckpointHistory::new(0);
        assert_eq!(history.record(0, vec![Some(5)]), Some(vec![Some(5)]));
        assert_eq!(history.record(0, vec![Some(6)]), Some(vec![Some(6)]));
    }
}
