//! Determines whether a secret has ever been stored in plaintext.
//!
//! Encrypting a record does not erase its earlier versions from log segments, SST files or backups.
//! A secret that was once stored in plaintext therefore remains exposed until it is replaced.

use squorum_proto::identity::{AccessKey, ClusterKey, EncryptionRecord, EncryptionStart};
use squorum_records::{Record, RecordError, RecordKey, Records};
use squorum_types::Timestamp;

use crate::key_purpose::KeyPurpose;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Exposure {
    Certain,
    /// We cannot tell whether the secret was created before or after encryption was enabled. This
    /// happens if encryption was enabled before feature level 6.
    Possible,
}

/// Returns `true` if a secret that is generated now will only ever be stored encrypted.
///
/// Encryption cannot be disabled once it is enabled, so every later write of the secret is
/// encrypted too. This includes rejected writes, which still end up in the log.
///
/// If the caller retries a write of the same secret, it must reuse the original result instead of
/// calling this function again. Encryption may have been enabled in the meantime, after the first
/// attempt had already written the secret in plaintext.
pub fn is_always_encrypted(records: &dyn Records) -> Result<bool, RecordError> {
    Ok(records.read(&RecordKey::encryption())?.is_some())
}

/// Builds the encryption record for a running cluster that is enabling encryption or switching to a
/// new master key.
pub fn with_master_key(
    previous: Option<&Record<EncryptionRecord>>,
    master_key: &str,
    now: Timestamp,
) -> Record<EncryptionRecord> {
    let mut value = EncryptionRecord {
        master_key: master_key.to_owned(),
        begun_at_ms: now.0,
        ..EncryptionRecord::default()
    };
    match previous {
        None => value.set_start(EncryptionStart::Later),
        Some(previous) => {
            value.start = previous.value.start;
            (value.first_revision, value.first_begun_at_ms) = encrypted_since(previous);
        }
    }
    let revision = previous.map_or(0, |previous| previous.revision);
    Record { revision, value }
}

/// Returns the earliest revision and time at which encryption is known to have been enabled.
fn encrypted_since(encryption: &Record<EncryptionRecord>) -> (u64, u64) {
    match encryption.value.first_revision {
        0 => (encryption.revision, encryption.value.begun_at_ms),
        revision => (revision, encryption.value.first_begun_at_ms),
    }
}

fn unflagged_secret_exposure(encryption: Option<&Record<EncryptionRecord>>) -> Option<Exposure> {
    match encryption.map(|encryption| encryption.value.start()) {
        None | Some(EncryptionStart::Later) => Some(Exposure::Certain),
        Some(EncryptionStart::Unknown) => Some(Exposure::Possible),
        Some(EncryptionStart::AtCreation) => None,
    }
}

/// Checks whether a cluster key may have been stored in plaintext. Returns `None` if it has always
/// been encrypted.
pub fn cluster_key_exposure(
    encryption: Option<&Record<EncryptionRecord>>,
    purpose: KeyPurpose,
    key: &ClusterKey,
) -> Option<Exposure> {
    match purpose {
        _ if key.is_always_encrypted => None,
        // The original receipt handle key is always exposed, because it is stored with the
        // cluster's basic metadata, which is never encrypted.
        KeyPurpose::ReceiptHandle => Some(Exposure::Certain),
        _ => unflagged_secret_exposure(encryption),
    }
}

/// Checks whether the secret of an access key may have been stored in plaintext. Returns `None` if
/// it has always been encrypted.
///
/// `owner_revision` is the revision of the key's `AccessKeyOwner` record. That record is written
/// when the key is created and when its user is renamed.
pub fn access_key_exposure(
    encryption: Option<&Record<EncryptionRecord>>,
    key: &AccessKey,
    owner_revision: u64,
) -> Option<Exposure> {
    let is_newer = |(revision, at_ms)| {
        // We want to know whether the key was created after encryption was enabled. A higher
        // revision does not prove this, because renaming the key's user also increases the
        // revision. We therefore check the creation time as well.
        owner_revision == revision || (owner_revision > revision && key.created_at_ms > at_ms)
    };
    match unflagged_secret_exposure(encryption)? {
        _ if key.is_always_encrypted => None,
        Exposure::Possible if encryption.map(encrypted_since).is_some_and(is_newer) => None,
        exposure => Some(exposure),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn stored(revision: u64, record: Record<EncryptionRecord>) -> Record<EncryptionRecord> {
        Record { revision, ..record }
    }

    fn created_at(created_at_ms: u64) -> AccessKey {
        AccessKey {
            created_at_ms,
            ..AccessKey::default()
        }
    }

    #[test]
    fn an_unflagged_key_must_be_newer_by_revision_and_by_time() {
        let mut first = stored(10, with_master_key(None, "one", Timestamp(100)));
        first.value.set_start(EncryptionStart::Unknown);
        let second = stored(20, with_master_key(Some(&first), "two", Timestamp(200)));
        let third = stored(30, with_master_key(Some(&second), "three", Timestamp(300)));
        for encryption in [&first, &second, &third] {
            let exposure = |at_ms, revision| {
                access_key_exposure(Some(encryption), &created_at(at_ms), revision)
            };
            assert_eq!(exposure(101, 11), None);
            assert_eq!(exposure(101, 9), Some(Exposure::Possible));
            assert_eq!(exposure(99, 11), Some(Exposure::Possible));
        }
    }

    #[test]
    fn only_the_flag_is_used_if_encryption_began_at_level_6() {
        let first = stored(10, with_master_key(None, "one", Timestamp(100)));
        let encryption = stored(20, with_master_key(Some(&first), "two", Timestamp(200)));
        let mut key = created_at(300);
        assert_eq!(
            access_key_exposure(Some(&encryption), &key, 30),
            Some(Exposure::Certain)
        );
        (key.is_always_encrypted, key.created_at_ms) = (true, 0);
        assert_eq!(access_key_exposure(Some(&encryption), &key, 30), None);
    }
}
