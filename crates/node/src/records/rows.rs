//! Encryption of records that contain secrets.

use std::collections::BTreeMap;
use std::sync::Arc;

use bytes::Bytes;
use squorum_encryption::MasterKeys;
use squorum_meta::read;
use squorum_records::{
    RecordError, RecordKey, RecordKind, encrypted_by, join_encrypted, split_encrypted,
};
use squorum_types::Entropy;

use super::{RecordStore, read_error};

/// Number of records to read at a time when counting secrets.
const PAGE_ROWS: usize = 256;

/// Returns `true` if the record with this key must be encrypted when the cluster has a master key.
pub fn is_secret(key: &[u8]) -> bool {
    let kind = key.first().copied();
    RecordKind::SECRET
        .iter()
        .any(|secret| kind == Some(*secret as u8))
}

/// Looks up the master key with the given name in `keys`, and uses it to encrypt a record's value.
pub fn encrypt_row(
    keys: &MasterKeys,
    master_key: &str,
    entropy: &dyn Entropy,
    key: &[u8],
    value: &[u8],
) -> Result<Bytes, RecordError> {
    let mut nonce = [0; 12];
    entropy.fill(&mut nonce);
    let encrypted = keys
        .encrypt(master_key, nonce, key, value)
        .ok_or(MISSING_KEY)?;
    join_encrypted(master_key, &encrypted).ok_or(MISSING_KEY)
}

impl RecordStore {
    pub fn master_keys(&self) -> Option<Arc<MasterKeys>> {
        self.master_key_ring.as_ref().map(|ring| ring.keys())
    }

    /// Prevents the named master keys from being removed when the key file is reloaded.
    pub fn protect_master_keys(&self, names: &[String]) {
        if let Some(ring) = &self.master_key_ring {
            ring.set_needed(names.to_vec());
        }
    }

    /// Returns the number of secret records that are encrypted with each master key. Plaintext
    /// records are counted under an empty name.
    pub fn secrets_by_key(&self) -> Result<Vec<(String, usize)>, RecordError> {
        let mut counts = BTreeMap::<String, usize>::new();
        for kind in RecordKind::SECRET {
            let all = RecordKey::all_of(kind);
            let (mut start, end) = (all.as_bytes().to_vec(), all.end());
            loop {
                let page = read::records(&self.store, &start..&end, PAGE_ROWS);
                let page = page.map_err(read_error)?;
                let Some(last) = page.last() else { break };
                start = [&last.key[..], &[0]].concat();
                for row in page {
                    let name = encrypted_by(&row.value).unwrap_or_default();
                    *counts.entry(name.to_owned()).or_default() += 1;
                }
            }
        }
        Ok(counts.into_iter().collect())
    }

    /// Encrypts a record's value with the named master key.
    pub fn encrypt_row(
        &self,
        master_key: &str,
        key: &[u8],
        value: &[u8],
    ) -> Result<Bytes, RecordError> {
        let keys = self.master_keys().ok_or(MISSING_KEY)?;
        encrypt_row(&keys, master_key, &*self.entropy, key, value)
    }

    /// Decrypts a record's value. A plaintext value is returned unchanged.
    pub fn decrypt_row(&self, key: &[u8], value: Bytes) -> Result<Bytes, RecordError> {
        let Some((name, encrypted)) = split_encrypted(&value) else {
            return Ok(value);
        };
        let keys = self.master_keys().ok_or(MISSING_KEY)?;
        let decrypted = keys.decrypt(name, key, encrypted).ok_or(MISSING_KEY)?;
        let decrypted = decrypted.map_err(|error| RecordError::Internal {
            reason: format!("could not decrypt a record: {error}"),
        })?;
        Ok(decrypted.into())
    }
}

const MISSING_KEY: RecordError = RecordError::Unavailable {
    reason: "this node does not have the cluster's current master key",
};
