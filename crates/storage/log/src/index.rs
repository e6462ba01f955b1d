//! A sparse index from a group's log indexes to positions on disk.
//!
//! Invariants:
//!
//! 1. A group's first entry in each segment is indexed, and so is its first entry after a
//!    truncation.
//! 2. Every entry starts less than `interval_bytes` after the nearest preceding indexed entry of
//!    its group.
//! 3. Positions are ordered both by log index and by location on disk.

use std::collections::{BTreeMap, VecDeque};

use squorum_types::GroupId;

/// The location of an entry on disk.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Position {
    pub(crate) index: u64,
    pub(crate) segment: u64,
    pub(crate) offset: u64,
}

/// Selects the entries that are added to the sparse index.
#[derive(Debug)]
pub(crate) struct Sampler {
    interval_bytes: u64,
    newest: BTreeMap<GroupId, (u64, u64)>,
}

impl Sampler {
    pub(crate) fn new(interval_bytes: u64) -> Sampler {
        Sampler {
            interval_bytes,
            newest: BTreeMap::new(),
        }
    }

    /// Decides whether to add the entry at the given position to the sparse index. If this returns
    /// `true`, the position is remembered as the group's most recently indexed entry.
    pub(crate) fn should_index(&mut self, group: GroupId, segment: u64, offset: u64) -> bool {
        let near = |(newest, start): &(u64, u64)| {
            *newest == segment && offset < start + self.interval_bytes
        };
        if self.newest.get(&group).is_some_and(near) {
            return false;
        }
        self.newest.insert(group, (segment, offset));
        true
    }

    pub(crate) fn truncate(&mut self, group: GroupId) {
        self.newest.remove(&group);
    }
}

/// The sparse index of one group.
#[derive(Debug, Default)]
pub(crate) struct Positions(VecDeque<Position>);

impl Positions {
    pub(crate) fn push(&mut self, position: Position) {
        let rises = self.0.back().is_none_or(|last| last.index < position.index);
        assert!(rises, "positions must be added in index order");
        self.0.push_back(position);
    }

    pub(crate) fn truncate_after(&mut self, kept: Option<u64>) {
        let keep = |position: &Position| kept.is_some_and(|kept| position.index <= kept);
        while self.0.back().is_some_and(|last| !keep(last)) {
            self.0.pop_back();
        }
    }

    /// Removes the positions that are no longer needed after a purge. `first` is the index of the
    /// oldest entry that must remain readable.
    pub(crate) fn purge(&mut self, first: u64) {
        while self.0.get(1).is_some_and(|second| second.index <= first) {
            self.0.pop_front();
        }
    }

    pub(crate) fn forget_segment(&mut self, segment: u64) {
        while self.0.front().is_some_and(|first| first.segment <= segment) {
            self.0.pop_front();
        }
    }

    /// Finds the position from which to start scanning for the entry at `index`. Returns the
    /// nearest indexed entry at or before it, along with the log index of the next indexed entry,
    /// if any.
    pub(crate) fn floor(&self, index: u64) -> Option<(Position, Option<u64>)> {
        let after = self.0.partition_point(|position| position.index <= index);
        let floor = self.0.get(after.checked_sub(1)?)?;
        Some((*floor, self.0.get(after).map(|next| next.index)))
    }
}
