//! The stored form of a message.

use bytes::Bytes;

use crate::MessageId;

/// The first 16 bytes of the SHA-256 hash of a deduplication ID.
///
/// If deduplication is scoped to the message group, the group ID is hashed first. A collision would
/// cause a message to be dropped as a duplicate, but with 128 bits the probability is negligible.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct DeduplicationHash(pub [u8; 16]);

impl DeduplicationHash {
    pub fn new(group_id: Option<&str>, deduplication_id: &str) -> DeduplicationHash {
        use sha2::{Digest, Sha256};
        let mut hasher = Sha256::new();
        if let Some(group_id) = group_id {
            // Separate the two IDs with a NUL byte. This is unambiguous because IDs cannot contain
            // NUL.
            hasher.update(group_id.as_bytes());
            hasher.update([0]);
        }
        hasher.update(deduplication_id.as_bytes());
        let digest = hasher.finalize();
        let mut hash = [0; 16];
        hash.copy_from_slice(&digest[..16]);
        DeduplicationHash(hash)
    }
}

/// Maps a message group ID to a tenant number. Standard queues use the group ID to identify
/// tenants.
///
/// The tenant is the first 4 bytes of the SHA-256 hash of the ID, or 0 if the ID is empty. A hash
/// of 0 is mapped to 1. Groups whose hashes collide are treated as one tenant. The mapping is part
/// of the on-disk format and must never change.
pub fn tenant_of(group_id: &str) -> u32 {
    use sha2::{Digest, Sha256};
    if group_id.is_empty() {
        return 0;
    }
    let digest = Sha256::digest(group_id.as_bytes());
    u32::from_be_bytes([digest[0], digest[1], digest[2], digest[3]]).max(1)
}

/// The immutable parts of a message. The state machine treats `body` and `attributes` as opaque.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct MessageEnvelope {
    pub id: MessageId,
    /// The message body. If `key_id` is not empty, the body is encrypted with that key.
    pub body: Bytes,
    /// The MD5 digest of the plaintext body, computed once when the message is sent.
    pub body_md5: [u8; 16],
    /// The message attributes as encoded by the front end, or empty if there are none.
    pub attributes: Bytes,
    /// The ID of the key that encrypts the body, or empty if the body is plaintext.
    pub key_id: String,
    /// The `MessageGroupId`, or empty if there is none. It identifies the message group in a FIFO
    /// queue and the tenant in a standard queue.
    pub group_id: String,
    /// The `MessageDeduplicationId` that is returned to consumers, or empty if there is none.
    pub deduplication_id: String,
    /// The `AWSTraceHeader` attribute, or empty if there is none.
    pub trace_header: String,
    /// The `SenderId` attribute.
    pub sender_id: String,
    /// The ARN of the queue that this message came from, if it was moved to a dead-letter queue.
    /// Otherwise, this is empty.
    pub dead_letter_source: String,
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Stored messages are looked up by tenant, so changing the hash would make them unreachable.
    #[test]
    fn the_tenant_of_a_group_never_changes() {
        assert_eq!(tenant_of(""), 0);
        assert_eq!(tenant_of("tenant-a"), 0x80a7_07af);
    }
}
