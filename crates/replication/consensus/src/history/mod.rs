//! Compares a committed entry of another node with this node's history.
//!
//! Raft assumes that a term and an index identify an entry. That assumption fails if a majority of
//! the members are restored from older copies, because they use the same terms and indexes again
//! for other entries. The comparison therefore includes a checksum.
//!
//! These functions only read, and may be called whether or not the group is running.

use std::fmt;

use squorum_log::{Entry, LogId};
use squorum_store::StateStore;
use squorum_types::GroupId;

use crate::codec;
use crate::entry_log::EntryLog;
use crate::error::StartError;
use crate::raft_types::term_index;
use crate::rows::StoredState;

/// Maximum number of entries to search for a proposal when computing a checksum.
const SEARCHED_ENTRIES_MAX: usize = 16;

/// An entry that a node knows to be committed.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct CommittedEntry {
    pub id: LogId,
    /// The checksum of the last proposal up to this entry, or `None` if that has been purged.
    pub checksum: Option<u32>,
}

/// The relation between a committed entry and the history of a node.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Comparison {
    /// The node has the entry.
    Present,
    /// The node does not have the entry, but could still receive it.
    Absent,
    /// The node's history cannot contain the entry. Raft alone never produces this result.
    Conflict,
    /// The node has reached the entry's index, but one of the two logs has been purged there, or
    /// the node has deleted its replica since.
    Purged,
}

/// A reader for one group's log and applied position.
pub struct History<'a> {
    pub group: GroupId,
    pub log: &'a dyn EntryLog,
    pub store: &'a StateStore,
}

impl History<'_> {
    /// Returns the last entry that this node knows to be committed.
    pub fn last_committed(&self) -> Result<Option<CommittedEntry>, StartError> {
        let Some(id) = self.committed_id()? else {
            return Ok(None);
        };
        let checksum = match self.is_in_log(id)? {
            true => self.checksum(id.index)?,
            false => None,
        };
        Ok(Some(CommittedEntry { id, checksum }))
    }

    /// Returns the index of the last entry in the log or the state, or 0 if there is none. The
    /// entries of a deleted replica count too.
    pub fn last_index(&self) -> Result<u64, StartError> {
        let ends = [
            self.log.state(self.group).last,
            self.applied()?,
            self.deleted(),
        ];
        let indexes = ends.into_iter().flatten().map(|id| id.index);
        Ok(indexes.max().unwrap_or(0))
    }

    /// Returns the highest term that this node has stored in its vote.
    pub fn term(&self) -> Result<u64, StartError> {
        let vote = self.log.state(self.group).vote;
        let vote = vote.as_deref().map(codec::decode_vote).transpose()?;
        Ok(vote.map_or(0, |vote| vote.leader_id.term))
    }

    /// Compares `entry`, which another node knows to be committed, with this node's history.
    pub fn compare(&self, entry: CommittedEntry) -> Result<Comparison, StartError> {
        let committed = self.committed_id()?;
        let mut known = [committed, self.log.state(self.group).purged].into_iter();
        if known.any(|own| own.is_some_and(|own| are_incompatible(own, entry.id))) {
            return Ok(Comparison::Conflict);
        }
        // Just after a snapshot is installed, the log may still hold entries that were never
        // committed. Its entries are final only if it also contains the committed one.
        let is_final = match committed {
            Some(own) if own.index >= entry.id.index => self.is_in_log(own)?,
            _ => false,
        };
        match self.read(entry.id.index)? {
            Some(found) if found.id == entry.id => {
                Ok(match self.checksum(entry.id.index)?.zip(entry.checksum) {
                    Some((own, other)) if own == other => Comparison::Present,
                    Some(_) => Comparison::Conflict,
                    None => Comparison::Purged,
                })
            }
            Some(_) if is_final => Ok(Comparison::Conflict),
            // Read the position again, because the entry may have been purged in the meantime.
            _ => Ok(match self.committed_id()? {
                Some(own) if own.index >= entry.id.index => Comparison::Purged,
                _ if self
                    .deleted()
                    .is_some_and(|own| own.index >= entry.id.index) =>
                {
                    Comparison::Purged
                }
                _ => Comparison::Absent,
            }),
        }
    }

    /// Returns the last entry of the replica that this node has deleted, if any.
    fn deleted(&self) -> Option<LogId> {
        self.log.state(self.group).tombstone?.last
    }

    fn committed_id(&self) -> Result<Option<LogId>, StartError> {
        let saved = match self.log.state(self.group).committed {
            Some(saved) if self.is_in_log(saved)? => Some(saved),
            _ => None,
        };
        Ok(saved.max(self.applied()?))
    }

    fn applied(&self) -> Result<Option<LogId>, StartError> {
        let applied = StoredState::read(self.store, self.group)?.applied.log_id;
        let applied = applied.as_ref().map(term_index);
        Ok(applied.map(|(term, index)| LogId::new(term, index)))
    }

    /// Returns the checksum of the last proposal at or before `index`. Other entries are skipped,
    /// because two different histories can contain identical blank entries.
    fn checksum(&self, index: u64) -> Result<Option<u32>, StartError> {
        for index in (0..=index).rev().take(SEARCHED_ENTRIES_MAX) {
            let Some(entry) = self.read(index)? else {
                return Ok(None);
            };
            if entry.payload.first() == Some(&codec::entry::NORMAL) {
                return Ok(Some(crc32c::crc32c(&entry.payload)));
            }
        }
        Ok(Some(0))
    }

    fn is_in_log(&self, id: LogId) -> Result<bool, StartError> {
        Ok(self.read(id.index)?.is_some_and(|found| found.id == id))
    }

    fn read(&self, index: u64) -> Result<Option<Entry>, StartError> {
        let found = self.log.read(self.group, index..index.saturating_add(1), 1);
        let found = found.map_err(|error| StartError::Raft {
            group: self.group,
            reason: error.to_string(),
        })?;
        Ok(found.into_iter().find(|entry| entry.id.index == index))
    }
}

impl fmt::Debug for History<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("History")
            .field("group", &self.group)
            .finish_non_exhaustive()
    }
}

/// Returns `true` if no log can contain both entries, because terms never decrease along a log.
fn are_incompatible(a: LogId, b: LogId) -> bool {
    (a.index <= b.index && a.term > b.term) || (b.index <= a.index && b.term > a.term)
}

#[cfg(test)]
mod tests;
