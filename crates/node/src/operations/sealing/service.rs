//! Keys that an external service keeps: the master key, and those that queues name by `KmsMasterKeyId`.

use std::collections::BTreeMap;
use std::sync::Arc;

use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use parking_lot::Mutex;
use squorum_kms::{KeyCache, Kms, KmsError};
use squorum_sealing::AccountKey;
use squorum_store::Store;
use squorum_types::service::{KeyRefusal, QueueInfo, ServiceError};
use squorum_types::{QueueId, Timestamp};
use tokio::time::Instant;

use super::keys::{SealingKey, reuse_period};
use crate::operations::Gateway;

/// What the names of keys begin with that a service has sealed; the sealed key follows, in base64.
const PREFIX: &str = "kms:";
/// The key of SQS itself, which is the account's here.
const OWN_ALIAS: &str = "alias/aws/sqs";
/// Queues that `squorum status` names for an unknown key, at most.
const UNKNOWN_MAX: usize = 16;

/// An external service, and its key that seals the master key.
#[derive(Clone, Debug)]
pub struct KeyService {
    pub kms: Arc<Kms>,
    pub key_id: String,
}

/// What this node has of the keys that queues name.
#[derive(Debug, Default)]
pub(super) struct QueueKeys {
    /// By key id.
    sealing: KeyCache<Arc<SealingKey>>,
    /// The same for queues that are older than the master key; `None`: the service does not know the id.
    inherited: KeyCache<Option<Arc<SealingKey>>>,
    /// By the names that envelopes have.
    opening: KeyCache<Arc<AccountKey>>,
    /// Queues whose key id the service does not know, with that id.
    // Held for a lookup or an insertion.
    unknown: Mutex<BTreeMap<QueueId, String>>,
}

pub(super) fn is_service_key(name: &str) -> bool {
    name.starts_with(PREFIX)
}

impl<S: Store> Gateway<S> {
    /// The service's key that a queue's messages are to be sealed by, if there is a service.
    pub(crate) fn service_key_of<'a>(&self, queue: &'a QueueInfo) -> Option<&'a str> {
        self.sealer.service.as_ref()?;
        let key_id = queue.attributes.kms_master_key_id.as_deref()?;
        (!key_id.is_empty() && key_id != OWN_ALIAS).then_some(key_id)
    }

    /// A data key of the service for a queue's messages.
    ///
    /// Nobody has checked the key id of a queue that is older than the master key. If the service does not know it,
    /// there is none, and the account's key seals.
    pub(super) async fn service_sealing_key(
        &self,
        queue: &QueueInfo,
        key_id: &str,
        sealed_since: Timestamp,
    ) -> Result<Option<Arc<SealingKey>>, KmsError> {
        let (keys, age_max) = (&self.sealer.queue_keys, reuse_period(queue));
        let key = if queue.created_at < sealed_since {
            let ask = || async {
                match self.generate(key_id).await {
                    Err(KmsError::Refused(it)) if it.kind == KeyRefusal::NotFound => Ok(None),
                    generated => generated.map(Some),
                }
            };
            let key = keys.inherited.get(key_id, age_max, ask).await?;
            let mut unknown = keys.unknown.lock();
            unknown.remove(&queue.id);
            if key.is_none() && unknown.len() < UNKNOWN_MAX {
                unknown.insert(queue.id, key_id.to_owned());
            }
            key
        } else {
            let ask = || self.generate(key_id);
            Some(keys.sealing.get(key_id, age_max, ask).await?)
        };
        if key.as_ref().is_some_and(|key| key.key.is_used_up()) {
            keys.sealing.remove(key_id);
            keys.inherited.remove(key_id);
        }
        Ok(key)
    }

    /// Queues for which the account's key seals, because the service does not know theirs.
    pub(crate) fn queues_with_unknown_keys(&self) -> Vec<Arc<QueueInfo>> {
        let mut queues = Vec::new();
        self.sealer.queue_keys.unknown.lock().retain(|id, key_id| {
            let queue = self.meta.queue(*id).ok().flatten();
            let queue = queue.filter(|queue| self.service_key_of(queue) == Some(key_id));
            let is_unchanged = queue.is_some();
            queues.extend(queue);
            is_unchanged
        });
        queues
    }

    async fn generate(&self, key_id: &str) -> Result<Arc<SealingKey>, KmsError> {
        let cluster = self.cluster.id.to_string();
        let generated = self.kms()?.generate(key_id, &cluster).await?;
        let mut salt = [0; 16];
        self.entropy.fill(&mut salt);
        let account_key = AccountKey::new(generated.key);
        let key = Arc::new(SealingKey {
            name: format!("{PREFIX}{}", STANDARD.encode(&generated.sealed)),
            key: account_key.data_key(salt),
            made_at: Instant::now(),
        });
        let opening = &self.sealer.queue_keys.opening;
        opening.insert(&key.name, Arc::new(account_key));
        Ok(key)
    }

    /// What opens messages that a service's key has sealed. The service is asked once in each reuse period.
    pub(super) async fn service_opening_key(
        &self,
        queue: &QueueInfo,
        name: &str,
    ) -> Result<Arc<AccountKey>, KmsError> {
        let ask = || async {
            let sealed = name.strip_prefix(PREFIX).unwrap_or_default();
            let sealed = STANDARD.decode(sealed).unwrap_or_default();
            let cluster = self.cluster.id.to_string();
            let key = self.kms()?.open(&sealed, &cluster).await?;
            Ok(Arc::new(AccountKey::new(key)))
        };
        let opening = &self.sealer.queue_keys.opening;
        opening.get(name, reuse_period(queue), ask).await
    }

    fn kms(&self) -> Result<&Kms, KmsError> {
        let kms = self.sealer.service.as_ref().map(|service| &*service.kms);
        kms.ok_or_else(|| KmsError::Unavailable("this node has no --kms-endpoint".to_owned()))
    }
}

pub(super) fn service_failed(error: KmsError) -> ServiceError {
    match error {
        KmsError::Refused(refusal) => ServiceError::KeyRefused {
            refusal: refusal.kind,
            message: refusal.message,
        },
        KmsError::Unavailable(reason) => {
            tracing::warn!(reason, "a key cannot be had");
            ServiceError::KeyUnavailable {
                reason: "the service that keeps the queue's key does not answer",
            }
        }
    }
}
