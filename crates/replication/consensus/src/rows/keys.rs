//! Key layout of a group's rows in the state store.
//!
//! Every key starts with the group ID (`u32`, big-endian), followed by a byte that identifies the
//! owner of the row. The value 0 is reserved for this crate. Values from [`FIRST_STATE_BYTE`]
//! upwards belong to the state machine.

use std::ops::Range;

use bytes::{BufMut, Bytes, BytesMut};
use squorum_types::GroupId;

/// The lowest value that a state machine may use for the key byte that follows the group ID.
pub const FIRST_STATE_BYTE: u8 = 1;

const OWN_BYTE: u8 = 0;
const APPLIED: u8 = 1;
const INSTALLED: u8 = 2;

/// Returns the key range that contains all rows of `group`. Panics if the ID is `u32::MAX`, which
/// is not a valid group ID.
pub fn group_key_range(group: GroupId) -> Range<Bytes> {
    let next = group
        .0
        .checked_add(1)
        .expect("group IDs are less than u32::MAX");
    let key = |id: u32| Bytes::copy_from_slice(&id.to_be_bytes());
    key(group.0)..key(next)
}

/// Returns the lowest key that belongs to the group's state machine.
pub(crate) fn first_state_key(group: GroupId) -> Bytes {
    key(group, &[FIRST_STATE_BYTE])
}

/// Returns the key of the group's applied state, which is updated with every batch.
pub(crate) fn applied_key(group: GroupId) -> Bytes {
    key(group, &[OWN_BYTE, APPLIED])
}

/// Returns the key of the row that records the log position and membership of the last installed
/// snapshot.
pub(crate) fn installed_key(group: GroupId) -> Bytes {
    key(group, &[OWN_BYTE, INSTALLED])
}

fn key(group: GroupId, rest: &[u8]) -> Bytes {
    let mut key = BytesMut::with_capacity(4 + rest.len());
    key.put_u32(group.0);
    key.put_slice(rest);
    key.freeze()
}
