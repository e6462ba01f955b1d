#![allow(clippy::unwrap_used)]

use std::collections::BTreeSet;

use squorum_proto::identity::{EncryptionRecord, SessionToken};
use squorum_records::testing::InMemory;

use super::*;
use crate::{prepare, resolve, sign_token};

const NOW: Timestamp = Timestamp(1_000);
const HOUR_MS: u64 = 60 * 60 * 1000;

fn key(byte: u8) -> ClusterKey {
    first_key(vec![byte; 32].into(), true)
}

fn rotate(
    ring: &mut KeyRing,
    purpose: KeyPurpose,
    byte: u8,
    revoke: bool,
) -> Result<(), RotationError> {
    stage(ring, purpose, &key(byte), revoke, NOW)?;
    activate(ring, purpose, &key(byte), revoke, NOW)
}

fn numbers(ring: &KeyRing, hours_later: u64) -> Vec<u32> {
    let keys = valid_keys(ring, NOW.plus_ms(hours_later * HOUR_MS));
    keys.map(|key| key.number).collect()
}

#[test]
fn retired_keys_verify_until_their_tokens_expire() {
    for (purpose, hours) in [
        (KeyPurpose::Session, 36),
        (KeyPurpose::ReceiptHandle, 14 * 24),
        (KeyPurpose::Sns, 28 * 24),
    ] {
        let mut ring = KeyRing::default();
        rotate(&mut ring, purpose, 1, false).unwrap();
        rotate(&mut ring, purpose, 2, false).unwrap();
        assert_eq!(numbers(&ring, hours), [2, 1]);
        assert_eq!(numbers(&ring, hours + 1), [2]);
        rotate(&mut ring, purpose, 3, true).unwrap();
        assert_eq!(numbers(&ring, 0), [3]);
    }
}

#[test]
fn a_pending_key_verifies_but_does_not_sign() {
    let (mut ring, purpose) = (KeyRing::default(), KeyPurpose::Session);
    rotate(&mut ring, purpose, 1, false).unwrap();
    stage(&mut ring, purpose, &key(2), false, NOW).unwrap();
    assert_eq!((numbers(&ring, 0), ring.keys.len()), (vec![1, 2], 1));
    stage(&mut ring, purpose, &key(3), false, NOW).unwrap();
    let late = activate(&mut ring, purpose, &key(2), false, NOW);
    assert_eq!(late, Err(RotationError::Superseded));
    activate(&mut ring, purpose, &key(3), false, NOW).unwrap();
    assert_eq!(numbers(&ring, 0), [3, 1]);
}

#[test]
fn a_full_ring_can_still_be_revoked() {
    let (mut ring, purpose) = (KeyRing::default(), KeyPurpose::ReceiptHandle);
    (0..64).for_each(|byte| rotate(&mut ring, purpose, byte, false).unwrap());
    let rejected = rotate(&mut ring, purpose, 64, false);
    assert_eq!(rejected, Err(RotationError::TooManySigningKeys));
    rotate(&mut ring, purpose, 64, true).unwrap();
    assert_eq!(numbers(&ring, 0), [65]);
}

#[test]
fn deduplication_keys_are_kept() {
    let (mut ring, purpose) = (KeyRing::default(), KeyPurpose::Deduplication);
    rotate(&mut ring, purpose, 1, false).unwrap();
    rotate(&mut ring, purpose, 2, false).unwrap();
    let revoked = rotate(&mut ring, purpose, 3, true);
    assert_eq!(revoked, Err(RotationError::NotRevocable));
    assert_eq!(numbers(&ring, 1_000_000), [2, 1]);
}

#[tokio::test]
async fn the_first_deduplication_key_is_created_once_and_only_with_encryption() {
    let records = InMemory::default();
    assert_eq!(current_deduplication_key(&records).await, Ok(0));
    let encryption =
        Change::default().overwrite(&RecordKey::encryption(), &EncryptionRecord::default());
    records.commit(encryption).await.unwrap();
    let numbers = tokio::join!(
        current_deduplication_key(&records),
        current_deduplication_key(&records)
    );
    assert_eq!((numbers, records.revision()), ((Ok(1), Ok(1)), 2));
}

/// An attacker with a leaked session key can forge a token with any expiry time. A session must
/// therefore end when its key expires, regardless of what the token says.
#[tokio::test]
async fn a_session_does_not_outlive_its_key() {
    let (records, purpose) = (InMemory::default(), KeyPurpose::Session);
    prepare(&records, BTreeSet::new()).await.unwrap();
    let mut ring = load(&records, purpose).unwrap();
    let token = SessionToken {
        access_key_id: "ASIAEXAMPLE".to_owned(),
        account: "000000000000".to_owned(),
        expires_at_ms: u64::MAX,
        ..SessionToken::default()
    };
    let session = sign_token(&ring.value.keys[0].secret, &token);
    rotate(&mut ring.value, purpose, 2, false).unwrap();
    let change = Change::default().put(&purpose.record_key(), &ring);
    records.commit(change).await.unwrap();
    let credential = resolve(&records, &session.access_key_id, Some(&session.token)).unwrap();
    assert!(credential.expires_at.unwrap() < NOW.plus_ms(37 * HOUR_MS));
}
