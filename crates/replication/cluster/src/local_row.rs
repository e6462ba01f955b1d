//! Rows that belong to this node and to no Raft group. Each holds a version and a protobuf message.

use prost::Message;
use squorum_store::{Store, StoreError, View, WriteBatch};

use crate::record::own_row;

const FORMAT: u8 = 1;

/// The numbers are part of the on-disk format. The cluster record has 1, and the notes about the
/// peers have 2.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum LocalRow {
    /// The groups that have been in this node's log.
    StoredGroups = 3,
    /// The progress of the scrubber.
    Scrub = 4,
    /// A copy of the node's ID and boot count.
    Identity = 5,
}

impl LocalRow {
    pub fn read<M: Message + Default>(self, store: &impl View) -> Result<Option<M>, StoreError> {
        let Some(value) = store.get(&own_row(self as u8))? else {
            return Ok(None);
        };
        let message = value
            .strip_prefix(&[FORMAT])
            .and_then(|it| M::decode(it).ok());
        let corrupt = || StoreError::Corruption(format!("invalid local row {}", self as u8));
        message.map(Some).ok_or_else(corrupt)
    }

    /// Writes the row, which becomes durable at the next flush.
    pub fn write(self, store: &impl Store, message: &impl Message) -> Result<(), StoreError> {
        let mut batch = WriteBatch::new();
        let value = [&[FORMAT], &message.encode_to_vec()[..]].concat();
        batch.put(own_row(self as u8), value);
        store.commit(batch)
    }
}
