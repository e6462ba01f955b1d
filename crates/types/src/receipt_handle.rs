//! Receipt handles. A handle identifies one delivery of a message and the partition that stores the
//! message. Clients treat handles as opaque strings.
//!
//! A handle is hexadecimal text, because some client libraries embed it in a longer string and split
//! that string at punctuation. Before [`Feature::AlphanumericHandles`], the same bytes were encoded
//! as URL-safe Base64. Both forms are accepted, and their lengths tell them apart.

use base64::Engine;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;
use sha2::{Digest, Sha256};

use crate::{Feature, PartitionId, QueueId};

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
const HANDLE_BYTES: usize = FIELDS_BYTES + CHECKSUM_BYTES;

impl ReceiptHandle {
    /// Encodes the handle in a form that every node of a cluster at `feature_level` accepts.
    pub fn encode(&self, key: &ReceiptHandleKey, feature_level: u32) -> String {
        let mut bytes = [0; HANDLE_BYTES];
        bytes[0] = VERSION;
        bytes[1..9].copy_from_slice(&self.partition.queue.0.to_be_bytes());
        bytes[9..11].copy_from_slice(&self.partition.index.to_be_bytes());
        bytes[11..19].copy_from_slice(&self.seq.to_be_bytes());
        bytes[19..27].copy_from_slice(&self.delivery_number.to_be_bytes());
        let checksum = checksum(key, &bytes[..FIELDS_BYTES]);
        bytes[FIELDS_BYTES..].copy_from_slice(&checksum);
        if !Feature::AlphanumericHandles.is_enabled_at(feature_level) {
            return URL_SAFE_NO_PAD.encode(bytes);
        }
        hex::encode(bytes)
    }

    pub fn decode(text: &str, key: &ReceiptHandleKey) -> Result<ReceiptHandle, ReceiptHandleError> {
        let bytes = decode_bytes(text).ok_or(ReceiptHandleError)?;
        if bytes[0] != VERSION || bytes[FIELDS_BYTES..] != checksum(key, &bytes[..FIELDS_BYTES]) {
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

/// Decodes either form of a handle. Only the spelling that `encode` produces is accepted.
fn decode_bytes(text: &str) -> Option<[u8; HANDLE_BYTES]> {
    let mut bytes = [0; HANDLE_BYTES];
    let is_valid = if text.len() == 2 * HANDLE_BYTES {
        hex::decode_to_slice(text, &mut bytes).is_ok()
            && hex::Buffer::<HANDLE_BYTES>::new().format(&bytes) == text
    } else {
        URL_SAFE_NO_PAD.decode_slice(text, &mut bytes) == Ok(HANDLE_BYTES)
    };
    is_valid.then_some(bytes)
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
    use crate::Random;

    const LEVEL: u32 = Feature::AlphanumericHandles.level();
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
        let key = ReceiptHandleKey([5; 32]);
        assert_eq!(
            HANDLE.encode(&key, LEVEL - 1),
            "AQAAAAAAAAAHAAMAAAAAAAAAKgAAAAAAAABjBOCshV0q22O6JUkz"
        );
        assert_eq!(
            HANDLE.encode(&key, LEVEL),
            "0100000000000000070003000000000000002a000000000000006304e0ac855d2adb63ba254933"
        );
    }

    #[test]
    fn random_handles_are_alphanumeric_and_round_trip_in_both_forms() {
        let seed = std::env::var("SQUORUM_SEED").map_or(1, |it| it.parse().unwrap_or(1));
        println!("seed {seed}");
        let mut random = Random::new(seed);
        for _ in 0..2000 {
            let key = ReceiptHandleKey([random.below(256) as u8; 32]);
            let handle = ReceiptHandle {
                partition: PartitionId {
                    queue: QueueId(random.next_u64()),
                    index: random.below(1 << 16) as u16,
                },
                seq: random.next_u64(),
                delivery_number: random.next_u64(),
            };
            let text = handle.encode(&key, LEVEL);
            assert!(text.bytes().all(|it| it.is_ascii_alphanumeric()), "{text}");
            for text in [text, handle.encode(&key, LEVEL - 1)] {
                assert_eq!(ReceiptHandle::decode(&text, &key), Ok(handle));
            }
        }
    }

    #[test]
    fn tampering_is_detected() {
        let key = ReceiptHandleKey([5; 32]);
        for level in [LEVEL - 1, LEVEL] {
            let text = HANDLE.encode(&key, level);
            assert!(ReceiptHandle::decode(&text, &ReceiptHandleKey([6; 32])).is_err());
            for position in 0..text.len() {
                for replacement in ["0", "a", "A", "-", "\u{e9}", ""] {
                    let mut tampered = text.clone();
                    tampered.replace_range(position..=position, replacement);
                    let is_accepted = ReceiptHandle::decode(&tampered, &key).is_ok();
                    assert_eq!(is_accepted, tampered == text, "{tampered}");
                }
            }
            for garbage in ["", "garbage", &format!("{text}a"), &text.repeat(2)] {
                assert!(ReceiptHandle::decode(garbage, &key).is_err());
            }
        }
    }
}
