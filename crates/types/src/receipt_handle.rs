//! Receipt handles. A handle identifies one delivery of a message and the partition that stores the
//! message. Clients treat handles as opaque strings.

use base64::Engine;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;
use sha2::{Digest, Sha256};

use crate::{PartitionId, QueueId};

/// A decoded receipt handle, which identifies one delivery of one message.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct ReceiptHandle {
    pub partition: PartitionId,
    /// The message's position in its partition.
    pub seq: u64,
    /// Identifies this delivery of the message. The number comes from a per-shard counter and is
    /// never reused. The message's receive count would not work here, because undoing a receive
    /// restores the previous count, which would make an old handle valid again.
    pub delivery_number: u64,
}

/// The cluster-wide secret that authenticates receipt handles, so that clients cannot forge them.
#[derive(Clone, PartialEq, Eq)]
pub struct ReceiptHandleKey(pub [u8; 32]);

impl std::fmt::Debug for ReceiptHandleKey {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.write_str("ReceiptHandleKey(secret)")
    }
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
#[error("the receipt handle was not issued by this cluster")]
pub struct ReceiptHandleError;

const VERSION: u8 = 1;
const FIELDS_BYTES: usize = 1 + 8 + 2 + 8 + 8;
const CHECKSUM_BYTES: usize = 12;

impl ReceiptHandle {
    /// Encodes the handle as a string of 52 characters.
    pub fn encode(&self, key: &ReceiptHandleKey) -> String {
        let mut bytes = [0; FIELDS_BYTES + CHECKSUM_BYTES];
        bytes[0] = VERSION;
        bytes[1..9].copy_from_slice(&self.partition.queue.0.to_be_bytes());
        bytes[9..11].copy_from_slice(&self.partition.index.to_be_bytes());
        bytes[11..19].copy_from_slice(&self.seq.to_be_bytes());
        bytes[19..27].copy_from_slice(&self.delivery_number.to_be_bytes());
        let checksum = checksum(key, &bytes[..FIELDS_BYTES]);
        bytes[FIELDS_BYTES..].copy_from_slice(&checksum);
        URL_SAFE_NO_PAD.encode(bytes)
    }

    pub fn decode(text: &str, key: &ReceiptHandleKey) -> Result<ReceiptHandle, ReceiptHandleError> {
        let mut bytes = [0; FIELDS_BYTES + CHECKSUM_BYTES];
        let length = URL_SAFE_NO_PAD
            .decode_slice(text, &mut bytes)
            .map_err(|_| ReceiptHandleError)?;
        let has_valid_format = length == bytes.len() && bytes[0] == VERSION;
        if !has_valid_format || bytes[FIELDS_BYTES..] != checksum(key, &bytes[..FIELDS_BYTES]) {
            return Err(ReceiptHandleError);
        }
        let u64_at = |start: usize| {
            let mut field = [0; 8];
            field.copy_from_slice(&bytes[start..start + 8]);
            u64::from_be_bytes(field)
        };
        let queue = QueueId(u64_at(1));
        let index = u16::from_be_bytes([bytes[9], bytes[10]]);
        Ok(ReceiptHandle {
            partition: PartitionId { queue, index },
            seq: u64_at(11),
            delivery_number: u64_at(19),
        })
    }
}

/// Returns the truncated SHA-256 hash of the key followed by the handle's fields. The input has a
/// fixed length, so the hash is not vulnerable to length extension attacks.
fn checksum(key: &ReceiptHandleKey, fields: &[u8]) -> [u8; CHECKSUM_BYTES] {
    let digest = Sha256::new()
        .chain_update(key.0)
        .chain_update(fields)
        .finalize();
    let mut checksum = [0; CHECKSUM_BYTES];
    checksum.copy_from_slice(&digest[..CHECKSUM_BYTES]);
    checksum
}

#[cfg(test)]
mod tests {
    use super::*;

    const HANDLE: ReceiptHandle = ReceiptHandle {
        partition: PartitionId {
            queue: QueueId(7),
            index: 3,
        },
        seq: 42,
        delivery_number: 99,
    };

    #[test]
    fn encoding_is_stable() {
        let text = HANDLE.encode(&ReceiptHandleKey([5; 32]));
        assert_eq!(text, "AQAAAAAAAAAHAAMAAAAAAAAAKgAAAAAAAABjBOCshV0q22O6JUkz");
    }

    #[test]
    fn handles_round_trip_and_tampering_is_detected() {
        let key = ReceiptHandleKey([5; 32]);
        let text = HANDLE.encode(&key);
        assert_eq!(ReceiptHandle::decode(&text, &key), Ok(HANDLE));
        assert!(ReceiptHandle::decode(&text, &ReceiptHandleKey([6; 32])).is_err());
        for position in 0..text.len() {
            let mut tampered = text.clone().into_bytes();
            tampered[position] = if tampered[position] == b'A' {
                b'B'
            } else {
                b'A'
            };
            let tampered = String::from_utf8_lossy(&tampered).into_owned();
            assert!(
                ReceiptHandle::decode(&tampered, &key).is_err(),
                "{position}"
            );
        }
        for garbage in ["", "garbage", &text[1..], &format!("{text}A")] {
            assert!(ReceiptHandle::decode(garbage, &key).is_err());
        }
    }
}
