//! The per-group state of the log.
//!
//! An entry is *live* if it has been neither purged nor truncated. The following invariants hold:
//!
//! 1. The live entries are exactly `first ..= last.index`, with no gaps. There are none if `last`
//!    is `None` or has been purged.
//! 2. `purged` only decreases when the group is forgotten, and `last` is never less than `purged`.
//! 3. A group that has never been purged may start at any index.

use bytes::Bytes;

use crate::entry::LogId;
use crate::tombstone::Tombstone;

/// The vote and log boundaries of one group.
///
/// The code that accepts operations, the writer and recovery each keep their own copy of this
/// struct. All three update it through the same methods.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct GroupRecord {
    pub(crate) vote: Option<Bytes>,
    pub(crate) committed: Option<LogId>,
    pub(crate) purged: Option<LogId>,
    /// The index of the first live entry. The value is meaningless if there are no live entries.
    pub(crate) first: u64,
    pub(crate) last: Option<LogId>,
    pub(crate) tombstone: Option<Tombstone>,
}

impl GroupRecord {
    /// Returns `true` if `index` is a valid index for the next appended entry.
    pub(crate) fn follows(&self, index: u64) -> bool {
        self.last.is_none_or(|last| index == last.index + 1)
    }

    /// Records an appended entry. The caller must check [`follows`](Self::follows) first.
    pub(crate) fn append(&mut self, id: LogId) {
        if self.live().is_empty() {
            self.first = id.index;
        }
        self.last = Some(id);
    }

    /// Truncates the log so that it ends at the given entry. Passing `None` removes all live
    /// entries.
    pub(crate) fn truncate_after(&mut self, kept: Option<LogId>) {
        let below_purged = |id: LogId| self.purged.is_some_and(|purged| id.index <= purged.index);
        match kept {
            Some(id) if !below_purged(id) => {
                if self.last.is_some_and(|last| last.index > id.index) {
                    self.last = if id.index >= self.first {
                        Some(id)
                    } else {
                        self.purged
                    };
                }
            }
            _ => self.last = self.purged,
        }
    }

    /// Removes all entries up to and including the given ID, which may be past the end of the log.
    /// Does nothing if the log has already been purged that far.
    pub(crate) fn purge(&mut self, upto: LogId) {
        if self.purged.is_some_and(|purged| purged.index >= upto.index) {
            return;
        }
        if self.last.is_none_or(|last| last.index <= upto.index) {
            self.last = Some(upto);
            self.first = upto.index + 1;
        } else {
            self.first = self.first.max(upto.index + 1);
        }
        self.purged = Some(upto);
    }

    /// Drops everything except the vote, and stores `tombstone`.
    pub(crate) fn forget(&mut self, tombstone: Tombstone) {
        *self = GroupRecord {
            vote: self.vote.take(),
            tombstone: Some(tombstone),
            ..GroupRecord::default()
        };
    }

    /// Returns the index range of the live entries.
    pub(crate) fn live(&self) -> std::ops::Range<u64> {
        match self.last {
            Some(last) if last.index >= self.first => self.first..last.index + 1,
            _ => 0..0,
        }
    }
}

/// The state of a group, including operations that have been submitted but not yet synced. Use
/// `synced_index` to determine which entries are durable.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct GroupState {
    pub vote: Option<Bytes>,
    /// The most recently saved committed ID. It may not be durable yet.
    pub committed: Option<LogId>,
    pub purged: Option<LogId>,
    /// The ID of the group's last entry. If the group has no live entries, this is the ID of the
    /// last purged entry.
    pub last: Option<LogId>,
    /// The index up to which all entries have been synced, or `None` if no entry has been synced.
    pub synced_index: Option<u64>,
    /// The record of the last deletion, if this node has ever deleted its replica of the group.
    pub tombstone: Option<Tombstone>,
}

impl GroupState {
    /// Returns `true` if the group's replica has been deleted and not recreated.
    pub fn is_deleted(&self) -> bool {
        self.tombstone.is_some_and(|it| !it.is_recreated)
    }
}
