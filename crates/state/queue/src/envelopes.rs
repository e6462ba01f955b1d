//! Scans the envelopes of all messages stored in a shard, regardless of their state.

use std::ops::ControlFlow;

use bytes::Bytes;
use prost::Message;
use squorum_proto::queue::OutboxRow;
use squorum_store::{Cursor, StoreError, View};
use squorum_types::ShardId;

use crate::keys::{ShardKeys, Table};
use crate::rows::corrupt;
use crate::stored_message::StoredMessage;

/// Calls `visit` with each encoded `MessageEnvelope` or stub, stopping early if `visit` returns `Break`.
/// The scan includes messages in the outbox and purged messages that have not been garbage
/// collected yet.
pub fn scan_envelopes<V: View>(
    view: &V,
    shard: ShardId,
    mut visit: impl FnMut(Bytes) -> ControlFlow<()>,
) -> Result<ControlFlow<()>, StoreError> {
    for table in [Table::Message, Table::Outbox] {
        let range = ShardKeys::new(shard).table(table);
        let mut cursor = view.scan(&range.start..&range.end)?;
        while cursor.advance()? {
            let row = cursor
                .value_bytes()
                .ok_or_else(|| corrupt("malformed message row"))?;
            let envelope = match table {
                Table::Message => Some(StoredMessage::decode(0, row)?.envelope),
                _ => envelope_in_transfer(row)?,
            };
            if envelope.is_some_and(|envelope| visit(envelope).is_break()) {
                return Ok(ControlFlow::Break(()));
            }
        }
    }
    Ok(ControlFlow::Continue(()))
}

fn envelope_in_transfer(row: Bytes) -> Result<Option<Bytes>, StoreError> {
    let row = OutboxRow::decode(row).map_err(|_| corrupt("malformed outbox row"))?;
    let of_message = row.message.map(|message| message.envelope);
    Ok(of_message.or(row
        .fan_out_batch
        .map(|fan_out_batch| fan_out_batch.envelope)))
}
