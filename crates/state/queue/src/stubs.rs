//! Messages whose envelope is damaged, and has been replaced with a [stub](squorum_store::stub).
//!
//! The writes of `apply` depend on the length of an envelope, but never on its content. A stub
//! therefore expires, is deleted and moves through the outbox like the envelope that it stands for.
//!
//! The label of a stub is a `MessageEnvelope` with only the fields that identify the message.

use bytes::{Buf, Bytes};
use prost::Message;
use prost::encoding::{DecodeContext, decode_key, skip_field};
use squorum_proto::backup::DamagedMessage;
use squorum_proto::queue::id_change::Kind;
use squorum_proto::queue::{MessageEnvelope, OutboxRow, ShardRow};
use squorum_store::stub::{BodyId, Stub, is_stub};
use squorum_store::{StoreError, View};
use squorum_types::{GroupId, MessageId, ShardId};

use crate::keys::{ShardKeys, Table};
use crate::rows;
use crate::stored_message::MessageHead;

/// The numbers of the fields `id`, `group_id` and `addressee` of a `MessageEnvelope`.
const IDENTIFYING_FIELDS: [u32; 3] = [1, 6, 11];
/// The numbers of `dead_letter_source` and `id_changes`, which are appended at every move.
const MOVE_FIELDS: [u32; 2] = [10, 12];

/// Builds the label of a message row. See [`Describe`](squorum_store::stub::Describe).
pub fn describe_row(row: &[u8], room: usize, label: &mut Vec<u8>) -> Option<usize> {
    let (head_bytes, start) = (MessageHead::length(row)?, label.len());
    let (mut rest, mut has_moved) = (&row[head_bytes..], false);
    while rest.has_remaining() {
        let field = rest;
        let (number, wire_type) = decode_key(&mut rest).ok()?;
        skip_field(wire_type, number, &mut rest, DecodeContext::default()).ok()?;
        has_moved |= MOVE_FIELDS.contains(&number);
        if IDENTIFYING_FIELDS.contains(&number) || MOVE_FIELDS.contains(&number) {
            label.extend_from_slice(&field[..field.len() - rest.len()]);
        }
    }
    if has_moved {
        // Only the changes since the message last got a new ID matter.
        let mut fields = MessageEnvelope::decode(&label[start..]).ok()?;
        let mut changes = fields.id_changes.iter();
        let last_id = changes.rposition(|it| matches!(it.kind, Some(Kind::MessageId(_))));
        fields.id_changes.drain(..last_id.unwrap_or(0));
        fields.id_changes.truncate(2);
        if head_bytes + fields.encoded_len() > room {
            fields.dead_letter_source.clear();
        }
        label.truncate(start);
        fields.encode(label).ok()?;
    }
    Some(head_bytes)
}

/// Returns the message ID that consumers see. No key is needed, because IDs are not encrypted.
pub fn visible_id(envelope: &MessageEnvelope) -> Option<MessageId> {
    let id = |bytes: &Bytes| Some(MessageId(bytes.as_ref().try_into().ok()?));
    let mut newest_first = envelope.id_changes.iter().rev();
    let moved = newest_first.find_map(|change| match &change.kind {
        Some(Kind::MessageId(id)) => Some(id),
        _ => None,
    });
    match (moved, &envelope.addressee) {
        (Some(moved), _) => id(moved),
        (None, Some(addressee)) => {
            let subscription = addressee.subscription.as_ref().try_into().ok()?;
            Some(id(&envelope.id)?.for_subscription(subscription))
        }
        (None, None) => id(&envelope.id),
    }
}

/// Decodes an envelope. For a stub, the result has only the fields that identify the message.
pub(crate) fn decode_fields(envelope: Bytes) -> Option<MessageEnvelope> {
    let stub = Stub::decode(&envelope);
    let label = stub.map(|stub| [stub.label, stub.suffix].concat().into());
    MessageEnvelope::decode(label.unwrap_or(envelope)).ok()
}

/// A row of the message table or of the outbox that holds a stub.
#[derive(Clone, Debug)]
pub struct StubRow {
    key: Bytes,
    stub: Stub,
    /// The row without its envelope.
    frame: Frame,
}

#[derive(Clone, Debug)]
enum Frame {
    Message(MessageHead),
    Transfer(Box<OutboxRow>),
}

/// The result of looking for a body that another replica lacks.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum FoundBody {
    Intact(Bytes),
    Damaged,
    Absent,
}

impl StubRow {
    /// Returns `None` if the row does not hold a stub. It may be any row of the store.
    pub fn decode(key: &[u8], row: &[u8]) -> Option<StubRow> {
        if table_of(key)? == Table::Message && !is_stub(&row[MessageHead::length(row)?..]) {
            return None;
        }
        let (frame, envelope) = split(key, Bytes::copy_from_slice(row))?;
        Some(StubRow {
            key: Bytes::copy_from_slice(key),
            stub: Stub::decode(&envelope)?,
            frame,
        })
    }

    pub fn read<V: View>(view: &V, key: &[u8]) -> Result<Option<StubRow>, StoreError> {
        Ok(view.get(key)?.and_then(|row| StubRow::decode(key, &row)))
    }

    pub fn key(&self) -> &Bytes {
        &self.key
    }

    pub fn body(&self) -> &BodyId {
        &self.stub.body
    }

    /// Returns the repaired row, or `None` if `envelope` is not the one that the stub stands for.
    pub fn fill(&self, envelope: &[u8]) -> Option<Bytes> {
        let envelope = [self.stub.body.find_in(envelope)?, &self.stub.suffix].concat();
        Some(match &self.frame {
            Frame::Message(head) => head.encode(&envelope),
            Frame::Transfer(row) => {
                let mut row = row.clone();
                row.message.as_mut()?.envelope = envelope.into();
                row.encode_to_vec().into()
            }
        })
    }

    /// Returns the repaired row if `view`, which may be another replica, has the envelope.
    pub fn fill_from<V: View>(&self, view: &V) -> Result<Option<Bytes>, StoreError> {
        Ok(match find_body(view, &self.key, self.body())? {
            FoundBody::Intact(envelope) => self.fill(&envelope),
            FoundBody::Damaged | FoundBody::Absent => None,
        })
    }

    /// Identifies the message, except for the ARN of its queue. `wall_ahead_ms` is the offset of the
    /// shard's wall clock from its log clock.
    pub fn describe(&self, wall_ahead_ms: i64) -> DamagedMessage {
        let label = [&self.stub.label[..], &self.stub.suffix].concat();
        let fields = MessageEnvelope::decode(&label[..]).unwrap_or_default();
        let (queue, sent_at_ms) = match &self.frame {
            Frame::Message(head) => {
                let queue = self.key[ShardKeys::TABLE_PREFIX_BYTES..].first_chunk();
                let sent_at_ms = head.sent_at.0.saturating_add_signed(wall_ahead_ms);
                (queue.copied().map(u64::from_be_bytes), sent_at_ms)
            }
            Frame::Transfer(row) => {
                let message = row.message.clone().unwrap_or_default();
                (message.source.map(|it| it.queue), message.sent_at_ms)
            }
        };
        DamagedMessage {
            queue: queue.unwrap_or(0),
            id: visible_id(&fields)
                .map(|it| it.to_string())
                .unwrap_or_default(),
            group_id: fields.group_id,
            sent_at_ms,
            is_in_transfer: matches!(self.frame, Frame::Transfer(_)),
            ..DamagedMessage::default()
        }
    }
}

/// Looks for a body at `key`, and at its original key in case this replica has not moved it yet.
pub fn find_body<V: View>(view: &V, key: &[u8], body: &BodyId) -> Result<FoundBody, StoreError> {
    let mut found = FoundBody::Absent;
    let origin = Some(&body.origin[..]).filter(|origin| *origin != key);
    for key in [Some(key), origin].into_iter().flatten() {
        let row = table_of(key).map(|_| view.get(key)).transpose()?.flatten();
        let Some((_, envelope)) = row.and_then(|row| split(key, row)) else {
            continue;
        };
        if is_stub(&envelope) {
            found = FoundBody::Damaged;
        } else if let Some(intact) = body.find_in(&envelope) {
            return Ok(FoundBody::Intact(envelope.slice_ref(intact)));
        }
    }
    Ok(found)
}

/// Returns the shard that a key belongs to.
pub fn shard_of_key(key: &[u8]) -> Option<ShardId> {
    let group = u32::from_be_bytes(*key.first_chunk()?);
    GroupId(u16::try_from(group).ok()?.into()).shard()
}

pub fn read_wall_ahead_ms<V: View>(view: &V, shard: ShardId) -> Result<i64, StoreError> {
    let row: Option<ShardRow> = rows::get(view, &ShardKeys::new(shard).shard())?;
    Ok(row.map_or(0, |row| row.wall_ahead_ms))
}

pub fn can_hold_stub(key: &[u8]) -> bool {
    table_of(key).is_some()
}

/// Returns the table of a key, if that table holds envelopes.
fn table_of(key: &[u8]) -> Option<Table> {
    shard_of_key(key)?;
    let number = *key.get(ShardKeys::TABLE_PREFIX_BYTES - 1)?;
    [Table::Message, Table::Outbox]
        .into_iter()
        .find(|table| *table as u8 == number)
}

fn split(key: &[u8], row: Bytes) -> Option<(Frame, Bytes)> {
    if table_of(key)? == Table::Message {
        let (head, start) = MessageHead::decode(&row).ok()?;
        return Some((Frame::Message(head), row.slice(start..)));
    }
    let mut row = OutboxRow::decode(row).ok()?;
    let envelope = std::mem::take(&mut row.message.as_mut()?.envelope);
    Some((Frame::Transfer(Box::new(row)), envelope))
}
