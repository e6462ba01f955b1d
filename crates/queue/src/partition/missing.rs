//! Rows that this replica knows not to be there.
//!
//! A row that is missing costs the most to look for: the search goes through every layer of the store.
//! What is known here depends on what the replica did lately, and only spares searches.

use std::collections::BTreeSet;

/// Positions of one table that are kept, at most.
const POSITIONS_MAX: usize = 8 * 1024;

/// Some of the positions that have no row in a table.
#[derive(Debug, Default)]
pub(super) struct Missing(BTreeSet<u64>);

impl Missing {
    pub(super) fn note(&mut self, seq: u64) {
        if self.0.len() < POSITIONS_MAX {
            self.0.insert(seq);
        }
    }

    /// The row is written, or nobody will look for it.
    pub(super) fn forget(&mut self, seq: u64) {
        self.0.remove(&seq);
    }

    pub(super) fn contains(&self, seq: u64) -> bool {
        self.0.contains(&seq)
    }

    pub(super) fn len(&self) -> usize {
        self.0.len()
    }
}
