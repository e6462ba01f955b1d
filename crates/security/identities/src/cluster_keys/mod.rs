//! The keys that the cluster generates for its own use.
//!
//! The cluster has a separate *key ring* for each purpose, such as signing session tokens. A ring
//! holds the current key and any retired keys that are still valid for verification. During a
//! rotation, it also holds the pending key.
//!
//! If a signing key has never been rotated, there may be no stored ring for it. In that case, the
//! key is read from the place where it was first stored, and is treated as key number 1.

mod rotation;
#[cfg(test)]
mod tests;

use bytes::Bytes;
use squorum_proto::identity::{Access, ClusterKey, KeyRing};
use squorum_proto::topic::SigningKey;
use squorum_records::TypedRecords;
use squorum_records::{Change, ChangeError, Record, RecordError, RecordKey, RecordKind, Records};
use squorum_types::{Entropy, Timestamp};

pub use self::rotation::{RotationError, activate, stage};
use crate::exposure::is_always_encrypted;
pub use crate::key_purpose::KeyPurpose;

/// Loads the key ring for the given purpose. The ring is empty if the cluster has not needed this
/// kind of key yet.
///
/// Note that this function only reads records. The cluster's original receipt handle key is stored
/// elsewhere, so the caller has to add that key to the ring.
pub fn load(records: &dyn Records, purpose: KeyPurpose) -> Result<Record<KeyRing>, RecordError> {
    let stored = records.get::<KeyRing>(&purpose.record_key())?;
    let mut ring = stored.unwrap_or_else(|| Record::new(KeyRing::default()));
    if ring.value.keys.is_empty() {
        ring.value.keys.extend(original_key(records, purpose)?);
    }
    Ok(ring)
}

fn original_key(
    records: &dyn Records,
    purpose: KeyPurpose,
) -> Result<Option<ClusterKey>, RecordError> {
    Ok(match purpose {
        KeyPurpose::Session => {
            let access = records.get::<Access>(&RecordKey::access())?;
            access.map(|it| first_key(it.value.session_key, it.value.is_always_encrypted))
        }
        KeyPurpose::Sns => {
            let key = records.get::<SigningKey>(&RecordKey::all_of(RecordKind::SigningKey))?;
            key.map(|it| ClusterKey {
                certificate: it.value.certificate,
                ..first_key(it.value.private_key, it.value.is_always_encrypted)
            })
        }
        KeyPurpose::ReceiptHandle | KeyPurpose::Deduplication => None,
    })
}

/// Creates the first key for a key ring. Keys are numbered starting from 1.
pub fn first_key(secret: Bytes, is_always_encrypted: bool) -> ClusterKey {
    ClusterKey {
        number: 1,
        secret,
        is_always_encrypted,
        ..ClusterKey::default()
    }
}

/// Generates a 256-bit secret.
pub fn random_secret(entropy: &dyn Entropy) -> Bytes {
    let mut secret = vec![0; 32];
    entropy.fill(&mut secret);
    secret.into()
}

/// Returns a key ring with one newly generated key. The caller must store the ring encrypted.
pub fn new_encrypted_ring(entropy: &dyn Entropy) -> Record<KeyRing> {
    Record::new(KeyRing {
        keys: vec![first_key(random_secret(entropy), true)],
        pending: None,
    })
}

/// Returns all keys of a ring, including expired ones. The current key comes first.
pub fn all_keys(ring: &KeyRing) -> impl Iterator<Item = &ClusterKey> {
    ring.keys.iter().rev().chain(&ring.pending)
}

/// Returns the keys that are valid for verification at time `now`.
pub fn valid_keys(ring: &KeyRing, now: Timestamp) -> impl Iterator<Item = &ClusterKey> {
    all_keys(ring).filter(move |key| now < valid_until(key))
}

/// Returns the time at which a key expires.
pub fn valid_until(key: &ClusterKey) -> Timestamp {
    match key.expires_at_ms {
        0 => Timestamp(u64::MAX),
        at_ms => Timestamp(at_ms),
    }
}

/// Returns the number that identifies the deduplication key for a new FIFO queue or topic. If the
/// cluster does not have a deduplication key yet, one is created.
///
/// Returns 0, meaning that no key is used, if the cluster cannot store the key in encrypted form.
pub async fn current_deduplication_key(records: &dyn Records) -> Result<u32, ChangeError> {
    if !is_always_encrypted(records)? {
        return Ok(0);
    }
    let purpose = KeyPurpose::Deduplication;
    let number = records.update(|| {
        let mut ring = load(records, purpose)?;
        if let Some(current) = ring.value.keys.last() {
            return Ok((Change::default(), current.number));
        }
        ring.value.keys = new_encrypted_ring(records.entropy()).value.keys;
        Ok((Change::default().put(&purpose.record_key(), &ring), 1))
    });
    number.await
}
