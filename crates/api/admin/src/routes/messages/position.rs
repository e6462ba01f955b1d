//! The opaque position that identifies a message in a request to act on it. It grants no access.
//!
//! A partition never reuses a sequence number, not even after a purge or a restore, and a cluster
//! never reuses a queue ID. Different clusters do use the same IDs, so a position also contains the
//! time at which the queue was created.

use base64::Engine;
use base64::engine::general_purpose::URL_SAFE_NO_PAD as BASE64;
use squorum_management::MessageAddress;
use squorum_types::service::QueueInfo;
use squorum_types::{QueueId, Timestamp};

use super::token::Reader;

const VERSION: u8 = 1;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct Position {
    queue: QueueId,
    queue_created_at: Timestamp,
    address: MessageAddress,
}

impl Position {
    pub(super) fn new(queue: &QueueInfo, address: MessageAddress) -> Position {
        Position {
            queue: queue.id,
            queue_created_at: queue.created_at,
            address,
        }
    }

    /// Returns the message's address, or `None` if the position belongs to another queue.
    pub(super) fn address_in(self, queue: &QueueInfo) -> Option<MessageAddress> {
        (self == Position::new(queue, self.address)).then_some(self.address)
    }

    pub(super) fn encode(self) -> String {
        let mut bytes = vec![VERSION];
        bytes.extend(self.queue.0.to_be_bytes());
        bytes.extend(self.queue_created_at.0.to_be_bytes());
        bytes.extend(self.address.partition.to_be_bytes());
        bytes.extend(self.address.seq.to_be_bytes());
        BASE64.encode(bytes)
    }

    /// Decodes a position, or returns `None` if the text is malformed.
    pub(super) fn decode(text: &str) -> Option<Position> {
        let bytes = BASE64.decode(text).ok()?;
        let mut rest = Reader(bytes.strip_prefix(&[VERSION])?);
        let position = Position {
            queue: QueueId(u64::from_be_bytes(rest.take()?)),
            queue_created_at: Timestamp(u64::from_be_bytes(rest.take()?)),
            address: MessageAddress {
                partition: u16::from_be_bytes(rest.take()?),
                seq: u64::from_be_bytes(rest.take()?),
            },
        };
        rest.0.is_empty().then_some(position)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn positions_round_trip_and_malformed_positions_are_rejected() {
        let position = Position {
            queue: QueueId(300),
            queue_created_at: Timestamp(1_700_000_000_000),
            address: MessageAddress {
                partition: 7,
                seq: 1 << 60,
            },
        };
        let text = position.encode();
        assert_eq!(Position::decode(&text), Some(position));
        for cut in 0..text.len() {
            assert_eq!(Position::decode(&text[..cut]), None, "{cut}");
        }
        assert_eq!(Position::decode(&(text + "AAAA")), None);
    }
}
