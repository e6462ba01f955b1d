//! Writes the rows into which an existing envelope is copied.
//!
//! The envelope may be a stub on some replicas, so the digest covers only its length.

use prost::Message;
use squorum_proto::queue::{OutboxRow, TransferredMessage};
use squorum_store::stub::is_stub;
use squorum_store::{Change, Key, Txn, Write};
use squorum_types::{Feature, PartitionId, ShardId};

use crate::step::Step;
use crate::stored_message::MessageHead;

impl<T: Txn> Step<'_, T> {
    /// Adds a message to the outbox, to be transferred to `target` on `shard`.
    pub(crate) fn push_transfer(
        &mut self,
        shard: ShardId,
        target: PartitionId,
        message: TransferredMessage,
    ) {
        *self.moved_bytes += message.envelope.len();
        *self.move_space_bytes = self.move_space_bytes.saturating_sub(message.envelope.len());
        let mut row = OutboxRow {
            target: Some(target.into()),
            message: Some(message),
            ..OutboxRow::default()
        };
        let (_, key) = self.outbox.take_number(shard, &row);
        let write = Write::new(key, Change::Put(row.encode_to_vec().into()));
        row.message.get_or_insert_default().envelope.clear();
        self.write_copy(write, &row.encode_to_vec());
    }

    /// Stores a message that comes from another queue, or that returns from the outbox.
    pub(crate) fn insert_copy(&mut self, key: Key, head: &MessageHead, envelope: &[u8]) {
        if is_stub(envelope) {
            self.stubs.push(key.clone());
        }
        let write = Write::new(key, Change::Insert(head.encode(envelope)));
        self.write_copy(write, &head.encode(&[]));
    }

    fn write_copy(&mut self, write: Write, fields: &[u8]) {
        match Feature::Repair.is_enabled_at(self.feature_level) {
            true => self.txn.write_copy(write, fields),
            false => self.txn.write(write),
        }
    }
}
