use std::collections::HashMap;
use std::sync::Arc;
use std::time::Duration;

use squorum_encryption::{AccountKey, DataKey, Key};
use squorum_proto::identity::{AccountKey as KeyRecord, EncryptionRecord, ServiceKeys};
use squorum_records::TypedRecords;
use squorum_records::{Change, ChangeError, Record, RecordError, RecordKey, Records};
use squorum_types::service::{QueueInfo, ServiceError};
use squorum_types::{AccountId, Timestamp};
use tokio::time::Instant;

use super::Encryptor;
use super::queue_keys::kms_error;
use super::state::AWAITING_ENCRYPTION;
use crate::records::service_error;

/// Maximum number of entries in each key cache.
const CACHED_MAX: usize = 4096;
/// Maximum number of versions of an account key.
const VERSIONS_MAX: usize = 1024;

#[derive(Debug, Default)]
pub(super) struct AccountKeyCache {
    /// The key that currently encrypts each account's messages, or `None` if encryption at rest is
    /// disabled. Each key is paired with the revision of the record store, so that we can tell when
    /// it needs to be reloaded.
    message_keys: HashMap<AccountId, (u64, Option<Arc<MessageKey>>)>,
    /// The account keys used for decryption, indexed by name.
    decryption_keys: HashMap<String, Arc<AccountKey>>,
}

/// A short-lived data key that encrypts new messages.
#[derive(Debug)]
pub(crate) struct MessageKey {
    /// The name of the parent key from which this data key was derived. The name is stored with
    /// every message that the data key encrypts.
    pub(super) name: String,
    pub(super) key: DataKey,
    pub(super) created_at: Instant,
}

impl MessageKey {
    fn is_fresh(&self, age_max: Duration) -> bool {
        self.created_at.elapsed() < age_max && !self.key.is_exhausted()
    }
}

impl Encryptor {
    /// Returns the key that encrypts new messages for `queue`, or `None` if encryption at rest is
    /// disabled.
    ///
    /// The key is normally cached, so this only has to wait for an account's first message and
    /// whenever the data key reuse period expires.
    pub(crate) async fn message_key(
        &self,
        queue: &QueueInfo,
    ) -> Result<Option<Arc<MessageKey>>, ServiceError> {
        let account_key = self.account_message_key(&queue.account, reuse_period(queue));
        let account_key = account_key.await.map_err(service_error)?;
        let Some(key_id) = self.kms_key_id(queue).filter(|_| account_key.is_some()) else {
            return Ok(account_key);
        };
        let kms_keys = self.records.get::<ServiceKeys>(&RecordKey::service_keys());
        let kms_keys = kms_keys.map_err(service_error)?;
        let first = kms_keys.and_then(|keys| keys.value.keys.into_iter().next());
        let since = Timestamp(first.map_or(u64::MAX, |key| key.created_at_ms));
        let kms_key = self.kms_message_key(queue, key_id, since).await;
        Ok(kms_key.map_err(kms_error)?.or(account_key))
    }

    async fn account_message_key(
        &self,
        account: &AccountId,
        age_max: Duration,
    ) -> Result<Option<Arc<MessageKey>>, RecordError> {
        let revision = self.records.meta.identities.revision();
        let cache = self.account_keys.lock().message_keys.get(account).cloned();
        let old = match cache {
            Some((read_at, None)) if read_at == revision => return Ok(None),
            Some((read_at, Some(key))) if read_at == revision && key.is_fresh(age_max) => {
                return Ok(Some(key));
            }
            Some((_, old)) => old,
            None => None,
        };
        let key = match self
            .records
            .get::<EncryptionRecord>(&RecordKey::encryption())?
        {
            Some(_) => {
                let record = self.newest_account_key(account).await?;
                let name = format!("{account}/{}", record.number);
                match old.filter(|old| old.name == name && old.is_fresh(age_max)) {
                    Some(old) => Some(old),
                    None => Some(Arc::new(self.new_message_key(name, &record)?)),
                }
            }
            None if self.was_encrypted() => {
                let reason = AWAITING_ENCRYPTION;
                return Err(RecordError::Unavailable { reason });
            }
            None => None,
        };
        let mut cache = self.account_keys.lock();
        if cache.message_keys.len() >= CACHED_MAX {
            cache.message_keys.clear();
        }
        cache
            .message_keys
            .insert(account.clone(), (revision, key.clone()));
        Ok(key)
    }

    fn new_message_key(&self, name: String, record: &KeyRecord) -> Result<MessageKey, RecordError> {
        let mut salt = [0; 16];
        self.records.entropy.fill(&mut salt);
        let key = AccountKey::new(parse_key(record)?);
        Ok(MessageKey {
            name,
            key: key.data_key(salt),
            created_at: Instant::now(),
        })
    }

    /// Returns the newest key of an account, creating the first one if necessary.
    async fn newest_account_key(&self, account: &AccountId) -> Result<KeyRecord, RecordError> {
        let newest = self.records.update(|| {
            let all = RecordKey::account_keys(account);
            let mut keys = self.records.list::<KeyRecord>(&all, None, VERSIONS_MAX)?;
            Ok(match keys.pop() {
                Some(newest) => (Change::default(), newest.value),
                None => self.new_account_key(account, 1),
            })
        });
        newest.await.map_err(|error| match error {
            ChangeError::Store(error) => error,
            ChangeError::Conflict | ChangeError::Quota(_) => RecordError::Unavailable {
                reason: "the account's encryption key has not been created yet",
            },
        })
    }

    fn new_account_key(&self, account: &AccountId, number: u32) -> (Change, KeyRecord) {
        let mut key = [0; 32];
        self.records.entropy.fill(&mut key);
        let record = Record::new(KeyRecord {
            account: account.as_str().to_owned(),
            number,
            key: key.to_vec().into(),
            created_at_ms: self.records.meta.wall().0,
        });
        let key = RecordKey::account_key(account, number);
        (Change::default().put(&key, &record), record.value)
    }

    /// Creates a new version of an account key and returns its name. Subsequent messages are
    /// encrypted with the new version.
    ///
    /// Returns `None` if encryption at rest is not enabled.
    pub async fn rotate_account_key(
        &self,
        account: &AccountId,
    ) -> Result<Option<String>, ChangeError> {
        if self
            .records
            .get::<EncryptionRecord>(&RecordKey::encryption())?
            .is_none()
        {
            return Ok(None);
        }
        let newest = self.newest_account_key(account).await?;
        let number = newest.number + 1;
        if number as usize > VERSIONS_MAX {
            return Err(ChangeError::from(RecordError::Unavailable {
                reason: "the account key has reached the maximum number of versions",
            }));
        }
        self.records
            .commit(self.new_account_key(account, number).0)
            .await?;
        Ok(Some(format!("{account}/{number}")))
    }

    /// Returns the account key with this name, or `None` if the cluster has no such key.
    pub(super) async fn decryption_key(
        &self,
        name: &str,
    ) -> Result<Option<Arc<AccountKey>>, ServiceError> {
        if let Some(key) = self.local_decryption_key(name).map_err(key_error)? {
            return Ok(Some(key));
        }
        // Another node may have just created the key, so catch up with the leader and try again.
        Box::pin(self.records.meta.confirm()).await?;
        self.local_decryption_key(name).map_err(key_error)
    }

    fn local_decryption_key(&self, name: &str) -> Result<Option<Arc<AccountKey>>, RecordError> {
        if let Some(cache) = self.account_keys.lock().decryption_keys.get(name) {
            return Ok(Some(Arc::clone(cache)));
        }
        let record = record_key_for(name).map(|key| self.records.get::<KeyRecord>(&key));
        let Some(record) = record.transpose()?.flatten() else {
            return Ok(None);
        };
        let key = Arc::new(AccountKey::new(parse_key(&record.value)?));
        let decryption_keys = &mut self.account_keys.lock().decryption_keys;
        if decryption_keys.len() >= CACHED_MAX {
            decryption_keys.clear();
        }
        decryption_keys.insert(name.to_owned(), Arc::clone(&key));
        Ok(Some(key))
    }
}

pub(super) fn reuse_period(queue: &QueueInfo) -> Duration {
    Duration::from_secs(queue.attributes.kms_data_key_reuse_period_seconds.into())
}

/// Converts the name of an account key into the key of the record that stores it.
fn record_key_for(name: &str) -> Option<RecordKey> {
    let (account, number) = name.split_once('/')?;
    let account = AccountId::parse(account)?;
    Some(RecordKey::account_key(&account, number.parse().ok()?))
}

fn key_error(error: RecordError) -> ServiceError {
    match error {
        RecordError::Unavailable { reason } => ServiceError::KeyUnavailable { reason },
        error => service_error(error),
    }
}

fn parse_key(record: &KeyRecord) -> Result<Key, RecordError> {
    Key::from_slice(&record.key).ok_or_else(|| RecordError::Internal {
        reason: "the stored account key is not 32 bytes long".to_owned(),
    })
}
