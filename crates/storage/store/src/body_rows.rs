//! Identifies the rows that hold message bodies. These rows are large and are never updated, so a
//! store may keep them apart from the others.

/// The table that holds the messages of a shard. Its values must not start with the byte `0xFF`,
/// which a store may use to mark a reference.
pub const BODY_TABLE: u8 = 12;

/// The key prefix that all bodies of one queue partition share. It consists of the group ID, the
/// table number and the partition ID.
pub type BodyOwner = [u8; 15];

/// Returns the owner of the row at `key`, or `None` if the row does not hold a message.
#[inline]
pub fn body_owner(key: &[u8]) -> Option<&BodyOwner> {
    // Group 0 is the metadata group, which has its own table numbers.
    key.first_chunk()
        .filter(|owner: &&BodyOwner| owner[4] == BODY_TABLE && owner[..4] != [0; 4])
}
