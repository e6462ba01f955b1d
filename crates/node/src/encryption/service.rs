//! Keys that an external service keeps: the master key, and those that queues name by `KmsMasterKeyId`.

use std::collections::BTreeMap;
use std::sync::Arc;

use parking_lot::Mutex;
use squorum_aws_client::kms::{KeyCache, Kms, KmsError};
use squorum_store::Store;
use squorum_types::service::{KeyDenial, QueueInfo, ServiceError};
use squorum_types::{QueueId, Timestamp};
use tokio::time::Instant;

use super::Encryptor;
use super::keys::{MessageKey, reuse_period};

/// The key of SQS itself, which is the account's here.
const OWN_ALIAS: &str = "alias/aws/sqs";
/// Queues that `squorum status` names for an unknown key, at most.
const UNKNOWN_MAX: usize = 16;

/// An external service, and its key that seals the master key.
#[derive(Clone, Debug)]
pub struct KmsOptions {
    pub kms: Arc<Kms>,
    pub key_id: String,
}

/// What this node has of the keys that queues name.
#[derive(Debug, Default)]
pub(super) struct QueueKeys {
    /// By key id.
    encryption: KeyCache<Arc<MessageKey>>,
    /// The same for queues that are older than the master key; `None`: the service does not know the id.
    inherited: KeyCache<Option<Arc<MessageKey>>>,
    /// Queues whose key id the service does not know, with that id.
    // Held for a lookup or an insertion.
    unknown: Mutex<BTreeMap<QueueId, String>>,
}

impl<S: Store> Encryptor<S> {
    /// The service's key that a queue's messages are to be sealed by, if there is a service.
    pub(crate) fn service_key_of<'a>(&self, queue: &'a QueueInfo) -> Option<&'a str> {
        self.service.as_ref()?;
        let key_id = queue.attributes.kms_master_key_id.as_deref()?;
        (!key_id.is_empty() && key_id != OWN_ALIAS).then_some(key_id)
    }

    /// A data key of the service for a queue's messages.
    ///
    /// The key id of a queue that predates the cluster's use of a KMS was never checked. If the KMS does not
    /// know it, this returns `None`, and the account's key is used.
    pub(super) async fn kms_message_key(
        &self,
        queue: &QueueInfo,
        key_id: &str,
        kms_since: Timestamp,
    ) -> Result<Option<Arc<MessageKey>>, KmsError> {
        let (keys, age_max) = (&self.queue_keys, reuse_period(queue));
        let key = if queue.created_at < kms_since {
            let ask = || async {
                match self.generate(key_id).await {
                    Err(KmsError::Rejected(it)) if it.kind == KeyDenial::NotFound => Ok(None),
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
            Some(keys.encryption.get(key_id, age_max, ask).await?)
        };
        if key.as_ref().is_some_and(|key| key.key.is_used_up()) {
            keys.encryption.remove(key_id);
            keys.inherited.remove(key_id);
        }
        Ok(key)
    }

    /// Queues for which the account's key seals, because the service does not know theirs.
    pub(crate) fn queues_with_unknown_keys(&self) -> Vec<Arc<QueueInfo>> {
        let mut queues = Vec::new();
        self.queue_keys.unknown.lock().retain(|id, key_id| {
            let queue = self.records.meta.queue(*id).ok().flatten();
            let queue = queue.filter(|queue| self.service_key_of(queue) == Some(key_id));
            let is_unchanged = queue.is_some();
            queues.extend(queue);
            is_unchanged
        });
        queues
    }

    async fn generate(&self, key_id: &str) -> Result<Arc<MessageKey>, KmsError> {
        let (name, generated) = self.data_keys.generate(key_id).await?;
        let mut salt = [0; 16];
        self.records.entropy.fill(&mut salt);
        Ok(Arc::new(MessageKey {
            name,
            key: generated.key.data_key(salt),
            made_at: Instant::now(),
        }))
    }
}

/// The details of an outage are for operators, who find them in the log and in `squorum status`.
pub(super) fn service_failed(error: KmsError) -> ServiceError {
    match error {
        KmsError::Rejected(rejection) => ServiceError::KeyDenied {
            rejection: rejection.kind,
            message: rejection.message,
        },
        KmsError::Unavailable(reason) => {
            tracing::debug!(reason, "a data key is unavailable");
            ServiceError::KeyUnavailable {
                reason: "the KMS is unavailable",
            }
        }
    }
}
