//! Reports whether this node has the keys that it needs to encrypt and decrypt data. The result is
//! used for readiness checks, status findings and metrics.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::sync::atomic::Ordering;

use squorum_proto::cluster::EncryptionReport;
use squorum_proto::identity::EncryptionRecord;
use squorum_records::TypedRecords;
use squorum_records::{RecordError, RecordKey};

use super::Encryptor;

pub(super) const AWAITING_ENCRYPTION: &str =
    "waiting for encryption to be enabled again after the restore of an unencrypted backup";

/// The results of this node's attempts to obtain master keys from the KMS.
#[derive(Debug, Default)]
pub struct KmsState {
    /// The ARN of the KMS key that wraps each master key, indexed by master key ID.
    pub arns: BTreeMap<String, String>,
    /// The error from the most recent attempt to unwrap, verify or create a master key.
    pub failure: Option<String>,
}

impl Encryptor {
    /// Returns the name of the cluster's master key, or `None` if the cluster is not encrypted.
    fn current_master_key(&self) -> Result<Option<Arc<str>>, RecordError> {
        let revision = self.records.meta.identities.revision();
        let cached = self.current_master_key.lock().clone();
        if let Some((_, name)) = cached.filter(|(read_at, _)| *read_at == revision) {
            return Ok(name);
        }
        let encryption = self
            .records
            .get::<EncryptionRecord>(&RecordKey::encryption())?;
        let name = encryption.map(|encryption| encryption.value.master_key.into());
        self.was_encrypted
            .fetch_or(name.is_some(), Ordering::Relaxed);
        *self.current_master_key.lock() = Some((revision, name.clone()));
        Ok(name)
    }

    pub(super) fn was_encrypted(&self) -> bool {
        self.was_encrypted.load(Ordering::Relaxed)
    }

    /// Checks whether this node is missing the cluster's master key, and returns the name of the
    /// key if so.
    pub fn missing_master_key(&self) -> Option<String> {
        let (current, keys) = (self.current_master_key().ok()??, self.records.master_keys());
        let has_key = keys.is_some_and(|keys| keys.names().any(|name| name == &*current));
        (!has_key).then(|| current.to_string())
    }

    /// If this node cannot encrypt although it must, returns an explanation to report in the
    /// readiness check.
    pub fn master_key_problem(&self) -> Option<String> {
        if self.was_encrypted() && matches!(self.current_master_key(), Ok(None)) {
            return Some(AWAITING_ENCRYPTION.to_owned());
        }
        let name = self.missing_master_key()?;
        let cause = match (&self.kms_options, self.records.master_keys()) {
            (Some(_), _) => self
                .kms_failure()
                .unwrap_or_else(|| "the key has not been fetched from the KMS yet".to_owned()),
            (None, Some(_)) => "the key is not in --master-key-file".to_owned(),
            (None, None) => "neither --master-key-file nor --kms-endpoint is set".to_owned(),
        };
        Some(format!("this node lacks the master key {name}: {cause}"))
    }

    pub fn kms_failure(&self) -> Option<String> {
        let kms_options = self.kms_options.as_ref()?;
        let failure = self.kms_state.lock().failure.clone();
        failure.or_else(|| kms_options.kms.outage())
    }

    pub fn encryption_report(&self) -> EncryptionReport {
        let kms_options = self.kms_options.as_ref();
        EncryptionReport {
            is_configured: self.records.master_keys().is_some(),
            kms_key: kms_options.map(|it| it.key_id.clone()).unwrap_or_default(),
            kms_failure: self.kms_failure().unwrap_or_default(),
            unreadable: self.data_keys.unreadable.report(),
        }
    }
}
