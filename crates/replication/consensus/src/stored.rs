//! Reads a group's position and entries without running the group.

use bytes::Bytes;
use openraft::EntryPayload;
use squorum_log::{Entry, LogId};
use squorum_store::{StoreError, View};
use squorum_types::GroupId;

use crate::codec::{self, CodecError};
use crate::raft_types::term_index;
use crate::rows::StoredState;

/// Returns the ID of the last entry whose effects `view` contains.
pub fn applied_in<V: View>(view: &V, group: GroupId) -> Result<Option<LogId>, StoreError> {
    let applied = StoredState::read(view, group)?.applied.log_id;
    let applied = applied.as_ref().map(term_index);
    Ok(applied.map(|(term, index)| LogId::new(term, index)))
}

/// Returns the bytes that were proposed as `entry`, or `None` if Raft created the entry itself.
pub fn proposal_of(entry: Entry) -> Result<Option<Bytes>, CodecError> {
    Ok(match codec::entry::decode(entry)?.payload {
        EntryPayload::Normal(command) => Some(codec::entry::body(&command)),
        EntryPayload::Blank | EntryPayload::Membership(_) => None,
    })
}
