//! Uses the KMS to unwrap the data keys that stored messages were encrypted with, and keeps track
//! of the messages whose keys are unavailable.

use std::collections::HashMap;
use std::sync::Arc;
use std::time::Duration;

use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use parking_lot::Mutex;
use squorum_aws_client::kms::{DecryptedKey, KeyCache, Kms, KmsError};
use squorum_encryption::AccountKey;
use squorum_meta::ClusterId;
use tokio::time::{Instant, timeout_at};

use super::unreadable::Unreadable;

/// The name of a KMS data key consists of this prefix followed by the wrapped key in base64.
const PREFIX: &str = "kms:";
/// Time for which a KMS error is cached. This prevents a backlog of messages with an unusable key
/// from flooding the KMS with requests.
const FAILURE_LIFETIME: Duration = Duration::from_secs(1);
const FAILURES_MAX: usize = 4096;

pub(super) fn is_kms_data_key(name: &str) -> bool {
    name.starts_with(PREFIX)
}

#[derive(Clone, Debug)]
pub struct UnwrappedKey {
    pub(super) key: Arc<AccountKey>,
    pub kms_key_arn: Option<Arc<str>>,
}

impl From<DecryptedKey> for UnwrappedKey {
    fn from(decrypted: DecryptedKey) -> UnwrappedKey {
        UnwrappedKey {
            key: Arc::new(AccountKey::new(decrypted.key)),
            kms_key_arn: decrypted.kms_key_arn.map(Arc::from),
        }
    }
}

#[derive(Debug)]
pub struct DataKeys {
    kms: Option<Arc<Kms>>,
    /// The ID that the KMS binds keys to. A restored cluster uses the ID of the original cluster.
    cluster: Mutex<ClusterId>,
    cache: KeyCache<UnwrappedKey>,
    failures: Mutex<HashMap<String, (KmsError, Instant)>>,
    pub unreadable: Unreadable,
}

impl DataKeys {
    pub fn new(kms: Option<Arc<Kms>>, cluster: ClusterId) -> DataKeys {
        DataKeys {
            kms,
            cluster: Mutex::new(cluster),
            cache: KeyCache::default(),
            failures: Mutex::default(),
            unreadable: Unreadable::default(),
        }
    }

    pub fn kms_cluster_id(&self) -> String {
        self.cluster.lock().to_string()
    }

    pub(super) fn set_kms_cluster_id(&self, cluster: ClusterId) {
        *self.cluster.lock() = cluster;
        self.failures.lock().clear();
    }

    /// Asks the KMS for a new data key. Returns the key together with its name, which is stored
    /// with each message that the key encrypts.
    pub(super) async fn generate(&self, key_id: &str) -> Result<(String, UnwrappedKey), KmsError> {
        let cluster = self.kms_cluster_id();
        let generated = self.kms()?.generate(key_id, &cluster).await?;
        let name = format!("{PREFIX}{}", STANDARD.encode(&generated.wrapped));
        let key = UnwrappedKey::from(generated.plaintext);
        self.cache.insert(&name, key.clone());
        Ok((name, key))
    }

    /// Returns a data key, using the cached copy if it is younger than `age_max`.
    ///
    /// If the KMS has not responded by `deadline`, the request continues in the background and its
    /// result is cached for the next caller.
    pub async fn get(
        self: &Arc<Self>,
        name: &str,
        age_max: Duration,
        deadline: Instant,
    ) -> Result<UnwrappedKey, KmsError> {
        if let Some(key) = self.cache.cached(name, age_max) {
            return Ok(key);
        }
        if let Some(error) = self.recent_failure(name) {
            return Err(error);
        }
        let (keys, owned_name) = (Arc::clone(self), name.to_owned());
        let call = tokio::spawn(async move { keys.decrypt(&owned_name, age_max).await });
        match timeout_at(deadline, call).await {
            Ok(Ok(result)) => result,
            // Treat a timeout like any other KMS outage, and fall back to an expired key if one is
            // cached.
            _ => self
                .cache
                .cached(name, Duration::MAX)
                .ok_or_else(|| KmsError::Unavailable("the request timed out".to_owned())),
        }
    }

    async fn decrypt(&self, name: &str, age_max: Duration) -> Result<UnwrappedKey, KmsError> {
        let decrypt = || async {
            let wrapped = name.strip_prefix(PREFIX).unwrap_or_default();
            let wrapped = STANDARD.decode(wrapped).unwrap_or_default();
            let cluster = self.kms_cluster_id();
            Ok(self.kms()?.decrypt(&wrapped, &cluster).await?.into())
        };
        let result = self.cache.get(name, age_max, decrypt).await;
        match &result {
            Ok(_) => self.unreadable.forget_key(name),
            Err(error) => {
                let mut failures = self.failures.lock();
                if failures.len() >= FAILURES_MAX {
                    failures.clear();
                }
                failures.insert(name.to_owned(), (error.clone(), Instant::now()));
            }
        }
        result
    }

    fn recent_failure(&self, name: &str) -> Option<KmsError> {
        let failures = self.failures.lock();
        let (error, at) = failures.get(name)?;
        (at.elapsed() < FAILURE_LIFETIME).then(|| error.clone())
    }

    fn kms(&self) -> Result<&Kms, KmsError> {
        let kms = self.kms.as_deref();
        kms.ok_or_else(|| {
            KmsError::Unavailable("--kms-endpoint is not set on this node".to_owned())
        })
    }
}
