//! The checks for a caller who may take backups, but may not read secrets.
//!
//! They look at the stored records rather than at the settings, because secrets are encrypted only
//! some time after a master key is added.

use bytes::Bytes;
use squorum_backup::Skeleton;
use squorum_records::{RecordError, RecordKey, Records};
use squorum_types::GroupId;

use super::{BackupError, Backups};

impl Backups {
    /// Fails unless the cluster has started to use a master key. This reads a single record.
    pub fn check_encryption(&self) -> Result<(), BackupError> {
        let record = self.node.records.read(&RecordKey::encryption());
        refuse_if(record.map_err(unavailable)?.is_none())
    }

    /// Fails unless a master key encrypts every stored secret.
    pub fn check_stored_secrets(&self) -> Result<(), BackupError> {
        let counts = self.node.records.secrets_by_key().map_err(unavailable)?;
        refuse_if(counts.iter().any(|(master_key, _)| master_key.is_empty()))
    }

    /// Fails if a chunk contains a secret in plaintext. Its snapshot may be older than the master key.
    pub fn check_chunk(group: GroupId, chunk: &Bytes) -> Result<(), BackupError> {
        if group != GroupId::META {
            return Ok(());
        }
        let mut rows = Skeleton::default();
        let found = (rows.add(group, chunk.clone())).and_then(|()| rows.has_plaintext_secrets());
        refuse_if(found.map_err(|error| BackupError::Rejected(error.to_string()))?)
    }
}

fn refuse_if(has_plaintext: bool) -> Result<(), BackupError> {
    match has_plaintext {
        true => Err(BackupError::PlaintextSecrets),
        false => Ok(()),
    }
}

fn unavailable(error: RecordError) -> BackupError {
    BackupError::Unavailable(error.to_string())
}
