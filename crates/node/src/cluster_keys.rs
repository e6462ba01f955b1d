//! Caches the keys that the cluster uses to sign receipt handles and to compute deduplication
//! digests.

use std::collections::BTreeMap;
use std::sync::Arc;

use bytes::Bytes;
use parking_lot::Mutex;
use squorum_encryption::DigestKey;
use squorum_identities::cluster_keys::{self, KeyPurpose, current_deduplication_key};
use squorum_meta::read;
use squorum_proto::identity::KeyRing;
use squorum_records::{ChangeError, Record, RecordError};
use squorum_types::service::ServiceError;
use squorum_types::{ReceiptHandle, ReceiptHandleKey, Timestamp};

use crate::error::{internal, unavailable};
use crate::records::{RecordStore, read_error, service_error};

/// The keys that sign receipt handles and derive deduplication digests.
pub struct ClusterKeys {
    records: Arc<RecordStore>,
    /// The cached receipt-handle keys. They are paired with the revision of the record store, so
    /// that we can tell when they need to be reloaded.
    receipt_handles: Mutex<Option<(u64, Arc<ReceiptHandleKeys>)>>,
    /// The cached deduplication keys, indexed by key number. Only a restore evicts them, because
    /// the keys are immutable and their key ring has a bounded size.
    deduplication: Mutex<BTreeMap<u32, Arc<DigestKey>>>,
}

#[derive(Debug)]
pub(crate) struct ReceiptHandleKeys {
    pub(crate) current: ReceiptHandleKey,
    /// The retired and pending keys, each with its expiration time.
    others: Vec<(ReceiptHandleKey, Timestamp)>,
}

impl ReceiptHandleKeys {
    fn new(ring: &KeyRing) -> Option<ReceiptHandleKeys> {
        let mut keys = cluster_keys::all_keys(ring).map(|key| {
            let secret = key.secret.as_ref().try_into().ok()?;
            Some((ReceiptHandleKey(secret), cluster_keys::valid_until(key)))
        });
        Some(ReceiptHandleKeys {
            current: keys.next()??.0,
            others: keys.collect::<Option<_>>()?,
        })
    }

    /// Decodes a receipt handle. Returns `None` if the handle was not signed by a valid key.
    ///
    /// `now` is called only if the current key does not match the signature.
    pub(crate) fn decode(
        &self,
        text: &str,
        now: impl FnOnce() -> Timestamp,
    ) -> Option<ReceiptHandle> {
        ReceiptHandle::decode(text, &self.current).ok().or_else(|| {
            let now = now();
            let mut valid = self.others.iter().filter(|(_, until)| now < *until);
            valid.find_map(|(key, _)| ReceiptHandle::decode(text, key).ok())
        })
    }
}

impl ClusterKeys {
    pub fn new(records: Arc<RecordStore>) -> ClusterKeys {
        ClusterKeys {
            records,
            receipt_handles: Mutex::default(),
            deduplication: Mutex::default(),
        }
    }

    pub fn forget_cached(&self) {
        self.deduplication.lock().clear();
    }

    /// Loads the key ring for `purpose`.
    ///
    /// Unlike [`cluster_keys::load`], this falls back to the original receipt-handle key if no
    /// receipt-handle keys have been stored.
    pub fn key_ring(&self, purpose: KeyPurpose) -> Result<Record<KeyRing>, RecordError> {
        let mut ring = cluster_keys::load(&*self.records, purpose)?;
        if purpose == KeyPurpose::ReceiptHandle && ring.value.keys.is_empty() {
            // Read the key from the store, because a restore replaces it.
            let cluster = read::cluster(&self.records.store).map_err(read_error)?;
            let original = cluster.map(|it| Bytes::copy_from_slice(&it.receipt_handle_key.0));
            let original = original.map(|key| cluster_keys::first_key(key, false));
            ring.value.keys.extend(original);
        }
        Ok(ring)
    }

    pub(crate) fn receipt_handle_keys(&self) -> Result<Arc<ReceiptHandleKeys>, ServiceError> {
        let revision = self.records.meta.identities.revision();
        let cache = &self.receipt_handles;
        if let Some((read_at, keys)) = &*cache.lock()
            && *read_at == revision
        {
            return Ok(Arc::clone(keys));
        }
        let ring = self.key_ring(KeyPurpose::ReceiptHandle);
        let keys = ReceiptHandleKeys::new(&ring.map_err(service_error)?.value);
        let keys = Arc::new(keys.ok_or_else(|| internal("a receipt-handle key is malformed"))?);
        *cache.lock() = Some((revision, Arc::clone(&keys)));
        Ok(keys)
    }

    /// Returns the deduplication key with the given number, or `None` if the number is 0.
    ///
    /// A key is written to the metadata log before any queue or topic that uses it. A replica that
    /// contains the queue or topic therefore also contains the key.
    pub(crate) fn deduplication_key(
        &self,
        number: u32,
    ) -> Result<Option<Arc<DigestKey>>, ServiceError> {
        if number == 0 {
            return Ok(None);
        }
        let cache = &self.deduplication;
        if let Some(key) = cache.lock().get(&number) {
            return Ok(Some(Arc::clone(key)));
        }
        let ring = self.key_ring(KeyPurpose::Deduplication);
        let mut keys = ring.map_err(service_error)?.value.keys.into_iter();
        let key = keys.find(|key| key.number == number);
        let key = key.ok_or_else(|| internal("a deduplication key is missing"))?;
        let key = Arc::new(DigestKey::new(&key.secret));
        cache.lock().insert(number, Arc::clone(&key));
        Ok(Some(key))
    }

    /// Returns the number of the current deduplication key, which newly created FIFO queues use.
    pub async fn current_deduplication_key(&self) -> Result<u32, ServiceError> {
        let number = Box::pin(current_deduplication_key(&*self.records)).await;
        number.map_err(|error| match error {
            ChangeError::Store(error) => service_error(error),
            ChangeError::Conflict | ChangeError::Quota(_) => {
                unavailable("the deduplication key has not been created yet")
            }
        })
    }
}

#[cfg(test)]
mod tests {
    use squorum_types::{FEATURE_LEVEL, PartitionId, QueueId};

    use super::*;

    #[test]
    fn a_retired_key_verifies_until_it_expires() {
        let (queue, index) = (QueueId(1), 0);
        let handle = ReceiptHandle {
            partition: PartitionId { queue, index },
            seq: 2,
            delivery_number: 3,
        };
        let keys = ReceiptHandleKeys {
            current: ReceiptHandleKey([2; 32]),
            others: vec![(ReceiptHandleKey([1; 32]), Timestamp(100))],
        };
        let text = handle.encode(&keys.others[0].0, FEATURE_LEVEL);
        assert_eq!(keys.decode(&text, || Timestamp(99)), Some(handle));
        assert_eq!(keys.decode(&text, || Timestamp(100)), None);
    }
}
