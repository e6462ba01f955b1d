//! A negative cache of rows that are known not to exist.
//!
//! Looking up a missing row is the most expensive kind of read, because it searches every level of
//! the store. Note that the contents of the cache depend on recent activity and can differ between
//! replicas. The cache must therefore only be used to skip lookups, and must never affect the
//! result of a command.

use std::collections::BTreeMap;
use std::collections::btree_map::Entry;

/// Maximum number of bitmap words cached for each table.
const WORDS_MAX: usize = 8 * 1024;
const WORD_BITS: u64 = u64::BITS as u64;

/// A set of sequence numbers that are known to have no row in a table. The set may be incomplete.
/// The numbers tend to be close together, so they are stored as a sparse bitmap.
#[derive(Debug, Default)]
pub(super) struct MissingRows(BTreeMap<u64, u64>);

impl MissingRows {
    pub(super) fn insert(&mut self, seq: u64) {
        if self.0.len() < WORDS_MAX {
            *self.0.entry(seq / WORD_BITS).or_default() |= bit(seq);
        }
    }

    /// Removes `seq` from the cache. Call this when the row is written, or when it will never be
    /// looked up again.
    pub(super) fn remove(&mut self, seq: u64) {
        if let Entry::Occupied(mut word) = self.0.entry(seq / WORD_BITS) {
            *word.get_mut() &= !bit(seq);
            if *word.get() == 0 {
                word.remove();
            }
        }
    }

    pub(super) fn contains(&self, seq: u64) -> bool {
        let word = self.0.get(&(seq / WORD_BITS));
        word.is_some_and(|word| word & bit(seq) != 0)
    }

    pub(super) fn len(&self) -> usize {
        self.0.len()
    }
}

fn bit(seq: u64) -> u64 {
    1 << (seq % WORD_BITS)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn sequence_numbers_share_words_and_empty_words_are_removed() {
        let mut missing = MissingRows::default();
        for seq in [0, 1, 63, 64] {
            missing.insert(seq);
        }
        missing.remove(1);
        let known = Vec::from_iter((0..200).filter(|seq| missing.contains(*seq)));
        assert_eq!((known, missing.len()), (vec![0, 63, 64], 2));
        for seq in [0, 63, 64, 65] {
            missing.remove(seq);
        }
        assert_eq!(missing.len(), 0);
    }
}
