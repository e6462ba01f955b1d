use squorum_store::{StoreError, View};
use squorum_types::GroupId;

use crate::codec::AppliedState;
use crate::raft_types::term_index;
use crate::rows::StoredState;

/// The log position recorded in a group's rows, for tests that inspect a store directly. Each field
/// is a `(term, index)` pair.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct Position {
    pub applied: Option<(u64, u64)>,
    /// The position of the most recently installed snapshot.
    pub installed: Option<(u64, u64)>,
}

impl Position {
    pub fn read<V: View>(view: &V, group: GroupId) -> Result<Position, StoreError> {
        let stored = StoredState::read(view, group)?;
        Ok(Position {
            applied: entry(&stored.applied),
            installed: entry(&stored.installed),
        })
    }
}

fn entry(applied: &AppliedState) -> Option<(u64, u64)> {
    applied.log_id.as_ref().map(term_index)
}
