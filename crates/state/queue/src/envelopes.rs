//! Scans the envelopes of all messages stored in a shard, regardless of their state.

use std::ops::ControlFlow;

use bytes::Bytes;
use prost::Message;
use squorum_proto::queue::{DeliveryRow, MessageEnvelope, OutboxRow};
use squorum_store::{Cursor, StoreError, View};
use squorum_types::ShardId;

use crate::keys::{ShardKeys, Table};
use crate::rows::{self, corrupt};
use crate::stored_message::StoredMessage;

/// Calls `visit` with each encoded `MessageEnvelope` or stub, stopping early if `visit` returns `Break`.
/// The scan includes messages in the outbox and purged messages that have not been garbage
/// collected yet. A cause that is not part of an envelope yet is passed in an envelope of its own.
pub fn scan_envelopes<V: View>(
    view: &V,
    shard: ShardId,
    mut visit: impl FnMut(Bytes) -> ControlFlow<()>,
) -> Result<ControlFlow<()>, StoreError> {
    for table in [Table::Message, Table::Delivery, Table::Outbox] {
        let range = ShardKeys::new(shard).table(table);
        let mut cursor = view.scan(&range.start..&range.end)?;
        while cursor.advance()? {
            let row = cursor
                .value_bytes()
                .ok_or_else(|| corrupt("malformed message row"))?;
            let (envelope, causes) = match table {
                Table::Message => (Some(StoredMessage::decode(0, row)?.envelope), Vec::new()),
                Table::Delivery => (None, vec![rows::decode::<DeliveryRow>(row)?.cause]),
                _ => in_transfer(rows::decode(row)?),
            };
            let causes = causes.into_iter().filter(|cause| !cause.is_empty());
            let mut envelopes = envelope.into_iter().chain(causes.map(envelope_for));
            if envelopes.try_for_each(&mut visit).is_break() {
                return Ok(ControlFlow::Break(()));
            }
        }
    }
    Ok(ControlFlow::Continue(()))
}

/// Returns the envelope and the causes of a transfer.
fn in_transfer(row: OutboxRow) -> (Option<Bytes>, Vec<Bytes>) {
    match (row.message, row.fan_out_batch) {
        (Some(message), _) => (Some(message.envelope), Vec::from_iter(message.cause)),
        (None, Some(batch)) => {
            let causes = batch.recipients.into_iter().map(|it| it.cause);
            (Some(batch.envelope), causes.collect())
        }
        (None, None) => (None, Vec::new()),
    }
}

fn envelope_for(cause: Bytes) -> Bytes {
    let envelope = MessageEnvelope {
        cause,
        ..MessageEnvelope::default()
    };
    envelope.encode_to_vec().into()
}
