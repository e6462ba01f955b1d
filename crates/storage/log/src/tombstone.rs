//! The record that remains in the log after a group's replica has been deleted.

use crate::entry::LogId;

/// The record of a deleted replica. It remains after the group is recreated, and is only replaced
/// by the tombstone of a later deletion.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Tombstone {
    /// The index that a new replica must apply before it takes part in elections.
    pub settled_index: u64,
    /// The last entry that the deleted replica had, if any.
    pub last: Option<LogId>,
    /// Whether a new replica has been created since the deletion.
    pub is_recreated: bool,
}
