//! Which message follows which in its group, while that is known.
//!
//! The table of a group's messages tells it too, for a search. What is known here depends on what this
//! replica did lately, so it must never change what a command does: whoever asks makes sure that the
//! message is still there.

use std::collections::BTreeMap;

/// Links kept at most. All are forgotten beyond.
const LINKS_MAX: usize = 64 * 1024;

#[derive(Debug, Default)]
pub(super) struct Successors {
    /// The last message of each group.
    last: BTreeMap<String, u64>,
    next: BTreeMap<u64, u64>,
}

impl Successors {
    /// A message joins its group, behind all others.
    pub(super) fn joined(&mut self, group_id: &str, seq: u64) {
        self.make_room();
        if let Some(last) = self.last.get_mut(group_id) {
            self.next.insert(std::mem::replace(last, seq), seq);
        } else {
            self.last.insert(group_id.to_owned(), seq);
        }
    }

    /// A search found these messages of a group next to each other. None can come between them later.
    pub(super) fn found(&mut self, seqs: &[u64]) {
        self.make_room();
        self.next
            .extend(seqs.windows(2).map(|pair| (pair[0], pair[1])));
    }

    fn make_room(&mut self) {
        if self.len() >= LINKS_MAX {
            *self = Successors::default();
        }
    }

    /// The message that followed this one when it joined, or at the last search.
    pub(super) fn after(&self, seq: u64) -> Option<u64> {
        self.next.get(&seq).copied()
    }

    pub(super) fn left(&mut self, seq: u64) {
        self.next.remove(&seq);
    }

    /// The group's only message has left.
    pub(super) fn emptied(&mut self, group_id: &str, seq: u64) {
        self.left(seq);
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
    fn each_group_has_a_line_of_its_own() {
        let mut successors = Successors::default();
        for (group_id, seq) in [("a", 1), ("b", 2), ("a", 3), ("a", 4)] {
            successors.joined(group_id, seq);
        }
        assert_eq!(
            [1, 2, 3, 4].map(|seq| successors.after(seq)),
            [Some(3), None, Some(4), None]
        );
        successors.left(1);
        successors.emptied("b", 2);
        successors.joined("b", 5);
        assert_eq!([1, 2].map(|seq| successors.after(seq)), [None, None]);
    }
}
