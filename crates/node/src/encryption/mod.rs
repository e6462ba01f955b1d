//! Encryption at rest for messages.
//!
//! The gateway encrypts each message before proposing it and decrypts it on delivery. Logs, state
//! stores, snapshots and traffic between nodes therefore contain only ciphertext. The state
//! machines never inspect encrypted fields, so entries can be applied without any key. Secrets in
//! the metadata group are encrypted by the [record store](crate::records).
//!
//! ```text
//! keys        account keys and the data keys derived from them
//! content     encryption and decryption of message fields
//! causes      encryption and decryption of the causes of dead letters
//! labels      unencrypted fields that shards append to a message
//! queue_keys  KMS keys that queues select with KmsMasterKeyId
//! data_keys   unwrapping of the KMS data keys of stored messages
//! unreadable  tracking of messages whose data keys are unavailable
//! state       whether this node has the keys that it needs
//! ```

mod causes;
mod content;
mod data_keys;
mod keys;
mod labels;
mod queue_keys;
mod state;
mod unreadable;

use std::sync::Arc;
use std::sync::atomic::AtomicBool;

use parking_lot::Mutex;
use squorum_encryption::MasterKeyRing;
use squorum_meta::ClusterId;

pub(crate) use self::causes::encode_cause;
pub(crate) use self::content::kms_data_keys_of;
pub use self::content::{DecryptError, id_and_group, id_and_sent_at, literal_body};
use self::data_keys::DataKeys;
use self::keys::AccountKeyCache;
pub(crate) use self::keys::MessageKey;
pub use self::queue_keys::KmsOptions;
use self::queue_keys::QueueKeys;
use self::state::KmsState;
use crate::records::RecordStore;

/// Encrypts and decrypts messages, and caches the keys that it needs to do so.
pub struct Encryptor {
    records: Arc<RecordStore>,
    pub kms_options: Option<KmsOptions>,
    // This lock is only held for a single lookup or insertion.
    account_keys: Mutex<AccountKeyCache>,
    queue_keys: QueueKeys,
    pub data_keys: Arc<DataKeys>,
    pub kms_state: Mutex<KmsState>,
    /// Held while master keys are being fetched from the KMS and added to the key ring.
    pub kms_round: tokio::sync::Mutex<()>,
    /// Caches the name of the cluster's master key, if it has one. The name is paired with the
    /// revision of the record store, so that we can tell when it needs to be reloaded.
    current_master_key: Mutex<Option<(u64, Option<Arc<str>>)>>,
    /// Whether this process has seen the cluster encrypted. Restoring an unencrypted backup turns
    /// encryption off until a worker has enabled it again, and no message may be stored meanwhile.
    was_encrypted: AtomicBool,
}

impl Encryptor {
    pub fn new(
        records: Arc<RecordStore>,
        kms_options: Option<KmsOptions>,
        cluster: ClusterId,
    ) -> Encryptor {
        let kms = kms_options
            .as_ref()
            .map(|kms_options| Arc::clone(&kms_options.kms));
        Encryptor {
            records,
            kms_options,
            account_keys: Mutex::default(),
            queue_keys: QueueKeys::default(),
            data_keys: Arc::new(DataKeys::new(kms, cluster)),
            kms_state: Mutex::default(),
            kms_round: tokio::sync::Mutex::default(),
            current_master_key: Mutex::default(),
            was_encrypted: AtomicBool::new(false),
        }
    }

    /// Forgets every key that came from the cluster's records, because a restore has replaced them.
    /// The backup's keys have the same IDs, so the old keys would hide them.
    pub async fn forget_keys(&self, kms_cluster_id: ClusterId) {
        let _round = self.kms_round.lock().await;
        self.data_keys.set_kms_cluster_id(kms_cluster_id);
        *self.account_keys.lock() = AccountKeyCache::default();
        self.queue_keys.clear();
        *self.kms_state.lock() = KmsState::default();
        if let Some(ring) = &self.records.master_key_ring {
            ring.forget_added();
        }
    }

    /// Returns the KMS settings and the key ring that holds the unwrapped master keys, or `None` if
    /// no KMS is configured.
    pub fn kms_and_ring(&self) -> Option<(&KmsOptions, &MasterKeyRing)> {
        let ring = self.records.master_key_ring.as_deref();
        self.kms_options.as_ref().zip(ring)
    }
}
