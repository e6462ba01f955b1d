//! Keeps a recreated replica out of elections.
//!
//! A deleted replica has lost entries that it acknowledged. If its successor voted, a member that
//! still has the old configuration could win an election without those entries.

use std::sync::Arc;

use squorum_log::Tombstone;

use crate::state_machine::PublishedState;

#[derive(Clone, Debug)]
pub(crate) struct ElectionFence {
    /// The index that the replica must apply first, or `None` if it has never been deleted.
    settled_index: Option<u64>,
    state: Arc<PublishedState>,
}

impl ElectionFence {
    pub(crate) fn new(tombstone: Option<Tombstone>, state: Arc<PublishedState>) -> ElectionFence {
        let settled_index = tombstone.map(|it| it.settled_index);
        ElectionFence {
            settled_index,
            state,
        }
    }

    /// Returns `true` if the replica may vote and campaign.
    pub(crate) fn is_open(&self) -> bool {
        self.state.index() >= self.settled_index
    }
}
