//! Encryption at rest: the gateway seals what clients send and what is secret of users before anything is
//! proposed, so that logs, state, snapshots and what nodes say to each other hold ciphertext.
//!
//! ```text
//! keys       the keys of accounts, and the data keys made from them
//! content    what of a message is sealed
//! rows       records of meta that hold secrets
//! service    the KMS keys that queues name
//! data_keys  unwraps the data keys of stored messages
//! unreadable the messages whose data keys are unavailable
//! state      whether this node can encrypt and decrypt
//! ```
//!
//! `apply` looks into nothing that is sealed, and needs no key.

mod content;
mod data_keys;
mod keys;
mod labels;
mod service;
mod state;
mod unreadable;

use std::sync::Arc;

use parking_lot::Mutex;
use squorum_encryption::MasterKeyRing;
use squorum_meta::ClusterId;

pub(crate) use self::content::{OpenError, kms_data_key_of, label_of};
use self::data_keys::DataKeys;
use self::keys::Known;
pub(crate) use self::keys::MessageKey;
pub use self::service::KmsOptions;
use self::service::QueueKeys;
use self::state::KmsState;
use crate::records::RecordStore;

/// Encrypts and decrypts messages, and caches the keys that it needs to do so.
pub(crate) struct Encryptor<S> {
    records: Arc<RecordStore<S>>,
    pub(crate) service: Option<KmsOptions>,
    // Held for a lookup or an insertion.
    known: Mutex<Known>,
    queue_keys: QueueKeys,
    pub(crate) data_keys: Arc<DataKeys>,
    pub(crate) kms_state: Mutex<KmsState>,
    /// The name of the cluster's master key, if it has one, as of a revision of meta's identities.
    current_master_key: Mutex<Option<(u64, Option<Arc<str>>)>>,
}

impl<S> Encryptor<S> {
    pub(crate) fn new(
        records: Arc<RecordStore<S>>,
        service: Option<KmsOptions>,
        cluster: ClusterId,
    ) -> Encryptor<S> {
        let kms = service.as_ref().map(|service| Arc::clone(&service.kms));
        Encryptor {
            records,
            service,
            known: Mutex::default(),
            queue_keys: QueueKeys::default(),
            data_keys: Arc::new(DataKeys::new(kms, cluster)),
            kms_state: Mutex::default(),
            current_master_key: Mutex::default(),
        }
    }

    /// Where a service's keys are kept once they are open.
    pub(crate) fn service_and_ring(&self) -> Option<(&KmsOptions, &MasterKeyRing)> {
        let ring = self.records.master_key_ring.as_deref();
        self.service.as_ref().zip(ring)
    }
}
