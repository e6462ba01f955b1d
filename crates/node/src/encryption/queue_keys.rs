//! Defines the KMS settings, and manages the data keys for queues that choose their own KMS key
//! with the `KmsMasterKeyId` attribute.

use std::collections::BTreeMap;
use std::sync::Arc;

use parking_lot::Mutex;
use squorum_aws_client::kms::{KeyCache, Kms, KmsError};
use squorum_types::service::{KeyDenial, QueueInfo, ServiceError};
use squorum_types::{QueueId, Timestamp};
use tokio::time::Instant;

use super::Encryptor;
use super::keys::{MessageKey, reuse_period};

/// The alias of the AWS managed key for SQS. Squorum uses the account key in its place.
const AWS_MANAGED_ALIAS: &str = "alias/aws/sqs";
/// `squorum status` lists at most this many of the queues whose KMS key does not exist.
const UNKNOWN_MAX: usize = 16;

/// A KMS client, and the ID of the KMS key that wraps the cluster's master key.
#[derive(Clone, Debug)]
pub struct KmsOptions {
    pub kms: Arc<Kms>,
    pub key_id: String,
}

/// Cached data keys for queues that set `KmsMasterKeyId`.
#[derive(Debug, Default)]
pub(super) struct QueueKeys {
    /// Data keys, indexed by KMS key ID.
    by_key_id: KeyCache<Arc<MessageKey>>,
    /// Data keys for queues that were created before the cluster started using a KMS. A value of
    /// `None` means that the KMS key does not exist.
    legacy: KeyCache<Option<Arc<MessageKey>>>,
    /// The queues that refer to a KMS key that does not exist, mapped to the ID of that key.
    // This lock is only held for a single lookup or insertion.
    unknown: Mutex<BTreeMap<QueueId, String>>,
}

impl QueueKeys {
    pub(super) fn clear(&self) {
        self.by_key_id.clear();
        self.legacy.clear();
    }
}

impl Encryptor {
    /// Returns the ID of the KMS key that `queue` is configured to use. Returns `None` if the queue
    /// uses the account key or if this node has no KMS.
    pub(crate) fn kms_key_id<'a>(&self, queue: &'a QueueInfo) -> Option<&'a str> {
        self.kms_options.as_ref()?;
        let key_id = queue.attributes.kms_master_key_id.as_deref()?;
        (!key_id.is_empty() && key_id != AWS_MANAGED_ALIAS).then_some(key_id)
    }

    /// Returns a KMS data key for encrypting new messages in `queue`.
    ///
    /// `kms_since` is the time at which the cluster started using a KMS. The key ID of a queue that
    /// was created before then was never validated, so the key may not exist. In that case this
    /// method returns `None`, and the caller falls back to the account key.
    pub(super) async fn kms_message_key(
        &self,
        queue: &QueueInfo,
        key_id: &str,
        kms_since: Timestamp,
    ) -> Result<Option<Arc<MessageKey>>, KmsError> {
        let (keys, age_max) = (&self.queue_keys, reuse_period(queue));
        let key = if queue.created_at < kms_since {
            let generate = || async {
                match self.generate(key_id).await {
                    Err(KmsError::Rejected(it)) if it.kind == KeyDenial::NotFound => Ok(None),
                    generated => generated.map(Some),
                }
            };
            let key = keys.legacy.get(key_id, age_max, generate).await?;
            let mut unknown = keys.unknown.lock();
            unknown.remove(&queue.id);
            if key.is_none() && unknown.len() < UNKNOWN_MAX {
                unknown.insert(queue.id, key_id.to_owned());
            }
            key
        } else {
            let generate = || self.generate(key_id);
            Some(keys.by_key_id.get(key_id, age_max, generate).await?)
        };
        if key.as_ref().is_some_and(|key| key.key.is_exhausted()) {
            keys.by_key_id.remove(key_id);
            keys.legacy.remove(key_id);
        }
        Ok(key)
    }

    /// Returns the queues that fall back to the account key because their KMS key does not exist.
    pub fn queues_with_unknown_keys(&self) -> Vec<Arc<QueueInfo>> {
        let mut queues = Vec::new();
        self.queue_keys.unknown.lock().retain(|id, key_id| {
            let queue = self.records.meta.queue(*id).ok().flatten();
            let queue = queue.filter(|queue| self.kms_key_id(queue) == Some(key_id));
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
            created_at: Instant::now(),
        }))
    }
}

/// Converts a KMS error into the error returned to the client.
///
/// The details of an outage are omitted. Operators can find them in the log and in
/// `squorum status`.
pub(super) fn kms_error(error: KmsError) -> ServiceError {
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
