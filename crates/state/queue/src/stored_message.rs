//! The row format of a stored message.
//!
//! A row consists of a short header, which the state machine reads, followed by an opaque envelope.

use bytes::{Buf, BufMut, Bytes, BytesMut};
use squorum_proto::queue::MessageEnvelope;
use squorum_store::stub::is_stub;
use squorum_store::{StoreError, View};
use squorum_types::{PartitionId, ShardId, Timestamp};

use crate::keys::{GenerationKeys, ShardKeys};
use crate::rows::{corrupt, read_generation};
use crate::step::EntryTime;
use crate::stubs::decode_fields;

const VERSION: u8 = 1;
/// The format version for messages that belong to a tenant. In this version, the tenant is stored
/// after the message group ID.
const VERSION_WITH_TENANT: u8 = 2;
const TENANT_BYTES: usize = 4;
const FIXED_BYTES: usize = 1 + 8 + 8 + 1;

/// A stored message, as returned to the gateway that handles a receive.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct StoredMessage {
    pub seq: u64,
    /// The time at which the message was sent. The state machine uses the log clock for this field,
    /// and converts it to wall-clock time before returning the message.
    pub sent_at: Timestamp,
    /// An encoded `MessageEnvelope`, or a [stub](Self::is_stub) of the same length.
    pub envelope: Bytes,
}

/// The header of a message row, which contains the fields that the state machine needs.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct MessageHead {
    pub(crate) sent_at: Timestamp,
    /// The time at which the message's initial delay expires. Equal to `sent_at` if there is no
    /// delay.
    pub(crate) due: Timestamp,
    /// The message group ID, at most 128 bytes long. Empty in a standard queue.
    pub(crate) group_id: String,
    /// The message's tenant, or 0 if it has none. Always 0 in a FIFO queue.
    pub(crate) tenant: u32,
}

impl MessageHead {
    pub(crate) fn encode(&self, envelope: &[u8]) -> Bytes {
        let group_bytes =
            u8::try_from(self.group_id.len()).expect("group IDs are at most 128 bytes long");
        let length = FIXED_BYTES + self.group_id.len() + TENANT_BYTES + envelope.len();
        let mut row = BytesMut::with_capacity(length);
        row.put_u8(if self.tenant == 0 {
            VERSION
        } else {
            VERSION_WITH_TENANT
        });
        row.put_u64(self.sent_at.0);
        row.put_u64(self.due.0);
        row.put_u8(group_bytes);
        row.put_slice(self.group_id.as_bytes());
        if self.tenant != 0 {
            row.put_u32(self.tenant);
        }
        row.put_slice(envelope);
        row.freeze()
    }

    /// Returns the length of the header without decoding it, or `None` if it is malformed.
    pub(crate) fn length(row: &[u8]) -> Option<usize> {
        let tenant_bytes = match *row.first()? {
            VERSION => 0,
            VERSION_WITH_TENANT => TENANT_BYTES,
            _ => return None,
        };
        let length = FIXED_BYTES + usize::from(*row.get(FIXED_BYTES - 1)?) + tenant_bytes;
        (length <= row.len()).then_some(length)
    }

    /// Decodes the header and returns it along with the offset of the envelope.
    pub(crate) fn decode(mut row: &[u8]) -> Result<(MessageHead, usize), StoreError> {
        let malformed = || corrupt("malformed message row");
        let envelope_start = MessageHead::length(row).ok_or_else(malformed)?;
        let has_tenant = row.get_u8() == VERSION_WITH_TENANT;
        let sent_at = Timestamp(row.get_u64());
        let due = Timestamp(row.get_u64());
        let group_bytes = usize::from(row.get_u8());
        let (group, mut rest) = row.split_at(group_bytes);
        let group_id = String::from_utf8(group.to_vec()).map_err(|_| malformed())?;
        let tenant = if has_tenant { rest.get_u32() } else { 0 };
        let head = MessageHead {
            sent_at,
            due,
            group_id,
            tenant,
        };
        Ok((head, envelope_start))
    }
}

impl StoredMessage {
    /// Returns `true` if the replica that the message was read from has no intact envelope.
    pub fn is_stub(&self) -> bool {
        is_stub(&self.envelope)
    }

    /// Decodes the envelope. A stub has only its IDs, its group and its dead-letter source.
    pub fn fields(&self) -> Option<MessageEnvelope> {
        decode_fields(self.envelope.clone())
    }

    /// Converts the send time to wall-clock time for use in a response.
    pub(crate) fn with_wall_clock(self, now: EntryTime) -> StoredMessage {
        StoredMessage {
            sent_at: now.to_wall_clock(self.sent_at),
            ..self
        }
    }

    pub(crate) fn decode(seq: u64, row: Bytes) -> Result<StoredMessage, StoreError> {
        let (head, envelope_start) = MessageHead::decode(&row)?;
        let envelope = row.slice(envelope_start..);
        Ok(StoredMessage {
            seq,
            sent_at: head.sent_at,
            envelope,
        })
    }
}

/// Reads a message that a command's outcome refers to. Returns `None` if the message no longer
/// exists.
pub fn read_message<V: View>(
    view: &V,
    shard: ShardId,
    partition: PartitionId,
    lane: u32,
    seq: u64,
) -> Result<Option<StoredMessage>, StoreError> {
    let keys = ShardKeys::new(shard);
    let Some(generation) = read_generation(view, keys, partition)? else {
        return Ok(None);
    };
    read_in(view, keys.generation(partition, generation), lane, seq)
}

/// Reads a message from a specific generation of a partition. Returns `None` if the message does
/// not exist.
pub(crate) fn read_in<V: View>(
    view: &V,
    keys: GenerationKeys,
    lane: u32,
    seq: u64,
) -> Result<Option<StoredMessage>, StoreError> {
    let row = view.get(&keys.message(lane, seq))?;
    row.map(|row| StoredMessage::decode(seq, row)).transpose()
}

#[cfg(test)]
mod tests {
    #![allow(clippy::unwrap_used)]
    use super::*;

    #[test]
    fn golden() {
        let head = MessageHead {
            sent_at: Timestamp(1),
            due: Timestamp(2),
            group_id: "g".to_owned(),
            tenant: 0,
        };
        let row = head.encode(b"envelope");
        assert_eq!(
            &row[..],
            b"\x01\0\0\0\0\0\0\0\x01\0\0\0\0\0\0\0\x02\x01genvelope"
        );
        assert_eq!(MessageHead::decode(&row).unwrap(), (head, 19));
        for cut in 0..19 {
            assert!(MessageHead::decode(&row[..cut]).is_err());
        }
        let head = MessageHead {
            sent_at: Timestamp(1),
            due: Timestamp(2),
            group_id: String::new(),
            tenant: 3,
        };
        let row = head.encode(b"envelope");
        assert_eq!(
            &row[..],
            b"\x02\0\0\0\0\0\0\0\x01\0\0\0\0\0\0\0\x02\0\0\0\0\x03envelope"
        );
        assert_eq!(MessageHead::decode(&row).unwrap(), (head, 22));
        for cut in 0..22 {
            assert!(MessageHead::decode(&row[..cut]).is_err());
        }
    }
}
