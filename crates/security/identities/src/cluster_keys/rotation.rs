//! Rotates a key in two steps, so that no node receives a token signed with an unknown key.
//!
//! [`stage`] adds the new key for verification only. Once every node has it, [`activate`] makes it the
//! current key and retires or revokes the older ones.

use bytes::Bytes;
use squorum_proto::identity::{ClusterKey, KeyRing};
use squorum_records::{ChangeError, RecordError};
use squorum_types::Timestamp;
use thiserror::Error;

use super::{KeyPurpose, valid_until};

const HOUR_MS: u64 = 60 * 60 * 1000;
/// Extra time for which a retired key stays valid, in addition to the lifetime of the tokens that
/// it signed. This margin is needed because each node keeps signing with the old key until it has
/// applied the rotation.
const MARGIN_MS: u64 = 60 * 1000;
/// Maximum number of valid signing keys in a ring. This limits the number of keys that a token is
/// checked against.
const SIGNING_KEYS_MAX: usize = 64;
/// Maximum number of deduplication keys. These keys are never removed.
const DEDUPLICATION_KEYS_MAX: usize = 1024;

#[derive(Clone, Debug, PartialEq, Eq, Error)]
pub enum RotationError {
    #[error(
        "cannot add another key because {SIGNING_KEYS_MAX} earlier keys are still valid; \
         wait until one expires, or use --revoke"
    )]
    TooManySigningKeys,
    #[error("the cluster already has {DEDUPLICATION_KEYS_MAX} deduplication keys")]
    TooManyDeduplicationKeys,
    #[error("deduplication keys cannot be revoked, because existing queues and topics need them")]
    NotRevocable,
    #[error(
        "deduplication keys require encryption at rest; configure the master key on every node \
         first"
    )]
    NotEncrypted,
    #[error("another request is already rotating the same key")]
    Superseded,
    #[error(transparent)]
    Change(#[from] ChangeError),
}

impl From<RecordError> for RotationError {
    fn from(error: RecordError) -> RotationError {
        RotationError::Change(error.into())
    }
}

/// Returns how long a token that was signed with this kind of key can remain in use, or `None` if
/// there is no limit.
fn token_lifetime_ms(purpose: KeyPurpose) -> Option<u64> {
    match purpose {
        KeyPurpose::Session => Some(36 * HOUR_MS),
        // A standard queue accepts a receipt handle for as long as the message is retained, which
        // can be up to 14 days.
        KeyPurpose::ReceiptHandle => Some(14 * 24 * HOUR_MS),
        // A signed notification can be retained for twice the maximum retention period. It can
        // spend 14 days in its original queue, and another 14 days after being moved to a different
        // queue.
        KeyPurpose::Sns => Some(28 * 24 * HOUR_MS),
        KeyPurpose::Deduplication => None,
    }
}

/// Starts a rotation by adding `key` to the ring as its pending key. This replaces any pending key
/// from an interrupted rotation, and also removes expired keys.
pub fn stage(
    ring: &mut KeyRing,
    purpose: KeyPurpose,
    key: &ClusterKey,
    revoke: bool,
    now: Timestamp,
) -> Result<(), RotationError> {
    ring.keys.retain(|key| now < valid_until(key));
    match purpose {
        KeyPurpose::Deduplication if revoke => return Err(RotationError::NotRevocable),
        KeyPurpose::Deduplication if !key.is_always_encrypted => {
            return Err(RotationError::NotEncrypted);
        }
        KeyPurpose::Deduplication if ring.keys.len() >= DEDUPLICATION_KEYS_MAX => {
            return Err(RotationError::TooManyDeduplicationKeys);
        }
        KeyPurpose::Deduplication => {}
        _ if !revoke && ring.keys.len() >= SIGNING_KEYS_MAX => {
            return Err(RotationError::TooManySigningKeys);
        }
        _ => {}
    }
    // If an earlier rotation was abandoned, do not reuse the number of its pending key, because
    // that number may already have been reported.
    let abandoned = ring.pending.as_ref().map_or(0, |key| key.number);
    ring.pending = Some(ClusterKey {
        number: next_number(ring).max(abandoned.saturating_add(1)),
        ..key.clone()
    });
    Ok(())
}

/// Completes a rotation by making the pending key the current key. The older keys are either
/// retired or revoked.
pub fn activate(
    ring: &mut KeyRing,
    purpose: KeyPurpose,
    key: &ClusterKey,
    revoke: bool,
    now: Timestamp,
) -> Result<(), RotationError> {
    let pending = ring.pending.take_if(|pending| pending.secret == key.secret);
    let mut pending = pending.ok_or(RotationError::Superseded)?;
    // Make sure that the key's number is still unused. If the ring was empty when the key was
    // staged, another key may have been added since then.
    pending.number = pending.number.max(next_number(ring));
    if revoke {
        ring.keys.clear();
    }
    if let Some((previous, lifetime_ms)) = ring.keys.last_mut().zip(token_lifetime_ms(purpose)) {
        previous.expires_at_ms = now.plus_ms(lifetime_ms + MARGIN_MS).0;
        if purpose == KeyPurpose::Sns {
            previous.secret = Bytes::new();
        }
    }
    ring.keys.push(pending);
    Ok(())
}

fn next_number(ring: &KeyRing) -> u32 {
    ring.keys
        .last()
        .map_or(1, |key| key.number.saturating_add(1))
}
