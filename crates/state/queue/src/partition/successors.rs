//! Caches which message comes next after a given message in a FIFO group.
//!
//! The cache avoids scans of the group message table. Its contents depend on the replica's recent
//! activity, so they must never affect the result of a command. Callers must verify that a cached
//! successor still exists.

use std::collections::BTreeMap;

/// Maximum number of cached entries. The cache is cleared when it reaches this size.
const LINKS_MAX: usize = 64 * 1024;

#[derive(Debug, Default)]
pub(super) struct Successors {
    /// The sequence number of the last message in each group.
    last: BTreeMap<String, u64>,
    next: BTreeMap<u64, u64>,
}

impl Successors {
    /// Records that a message was appended to its group.
    pub(super) fn push(&mut self, group_id: &str, seq: u64) {
        self.clear_if_full();
        if let Some(last) = self.last.get_mut(group_id) {
            self.next.insert(std::mem::replace(last, seq), seq);
        } else {
            self.last.insert(group_id.to_owned(), seq);
        }
    }

    /// Caches a series of consecutive messages that were found by scanning a group. This is safe
    /// because new messages are always appended to the group, so they are never inserted into the
    /// middle of the series.
    pub(super) fn record_run(&mut self, seqs: &[u64]) {
        self.clear_if_full();
        self.next
            .extend(seqs.windows(2).map(|pair| (pair[0], pair[1])));
    }

    fn clear_if_full(&mut self) {
        if self.len() >= LINKS_MAX {
            *self = Successors::default();
        }
    }

    /// Returns the cached successor of `seq`. The successor may have been removed since it was
    /// cached.
    pub(super) fn after(&self, seq: u64) -> Option<u64> {
        self.next.get(&seq).copied()
    }

    pub(super) fn remove(&mut self, seq: u64) {
        self.next.remove(&seq);
    }

    /// Records that the last remaining message of a group was removed.
    pub(super) fn remove_group(&mut self, group_id: &str, seq: u64) {
        self.remove(seq);
        self.last.remove(group_id);
    }

    pub(super) fn len(&self) -> usize {
        self.last.len() + self.next.len()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn successors_are_tracked_per_group() {
        let mut successors = Successors::default();
        for (group_id, seq) in [("a", 1), ("b", 2), ("a", 3), ("a", 4)] {
            successors.push(group_id, seq);
        }
        assert_eq!(
            [1, 2, 3, 4].map(|seq| successors.after(seq)),
            [Some(3), None, Some(4), None]
        );
        successors.remove(1);
        successors.remove_group("b", 2);
        successors.push("b", 5);
        assert_eq!([1, 2].map(|seq| successors.after(seq)), [None, None]);
    }
}
