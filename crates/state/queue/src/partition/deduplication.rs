//! Deduplication records for FIFO queues.
//!
//! After a message is sent, other messages with the same deduplication ID are discarded for five
//! minutes, even if the original is deleted in that time.
//!
//! Each record is a row that is keyed by its hash. The records that one log entry creates expire at
//! the same time, so they share a row of the expiry index, called a *bucket*. The key of a bucket
//! contains its first hash, and its value contains the others. Every record is in exactly one bucket.

use bytes::Bytes;
use squorum_proto::queue::DeduplicationRow;
use squorum_store::{Cursor, StoreError, Txn, View};
use squorum_types::Feature;
use squorum_types::limits::DEDUPLICATION_WINDOW_MS;

use super::Partition;
use crate::keys::Table;
use crate::rows::{self, corrupt};
use crate::step::Step;

/// Maximum number of records in a bucket.
pub(super) const BUCKET_RECORDS_MAX: usize = 64;

type Hash = [u8; 16];

/// Deduplication records that expire together.
#[derive(Debug)]
pub(super) struct Bucket<H> {
    expires_at_ms: u64,
    first: Hash,
    /// The concatenated hashes of the other records.
    others: H,
}

impl<H: AsRef<[u8]>> Bucket<H> {
    fn hashes(&self) -> impl Iterator<Item = &Hash> {
        std::iter::once(&self.first).chain(self.others.as_ref().as_chunks().0)
    }
}

impl Partition {
    /// Returns the deduplication record for `hash`, if any. The record may have expired.
    pub(crate) fn deduplication_record<T: Txn>(
        &self,
        step: &Step<'_, T>,
        hash: [u8; 16],
    ) -> Result<Option<DeduplicationRow>, StoreError> {
        rows::get(step.txn, &self.keys.hashed(Table::Deduplication, hash))
    }

    /// Creates the deduplication record for a new message. If the store still has an expired record
    /// with the same hash, the caller must pass that record in `expired`.
    pub(crate) fn record_deduplication<T: Txn>(
        &mut self,
        step: &mut Step<'_, T>,
        hash: [u8; 16],
        expired: Option<DeduplicationRow>,
        seq: u64,
        id: Bytes,
    ) -> Result<(), StoreError> {
        let key = self.keys.hashed(Table::Deduplication, hash);
        let has_buckets = Feature::DeduplicationBuckets.is_enabled_at(step.feature_level);
        if let Some(expired) = expired.as_ref().filter(|_| has_buckets) {
            // The old bucket would otherwise delete the new record when it is swept.
            let bucket = self.find_bucket(step.txn, expired.expires_at_ms, hash)?;
            self.remove_bucket(step.txn, &bucket);
        } else if let Some(expired) = expired {
            let expiry = (expired.expires_at_ms, hash);
            self.deduplication_expiries
                .remove(step.txn, self.keys, expiry);
        }
        let expires_at_ms = step.now.plus_ms(DEDUPLICATION_WINDOW_MS).0;
        rows::put(
            step.txn,
            key,
            &DeduplicationRow {
                expires_at_ms,
                seq,
                id,
            },
        );
        match &mut self.open_bucket {
            Some(bucket) => bucket.others.extend(hash),
            none => {
                *none = Some(Bucket {
                    expires_at_ms,
                    first: hash,
                    others: Vec::new(),
                })
            }
        }
        let records = self
            .open_bucket
            .as_ref()
            .map_or(0, |it| it.hashes().count());
        if !has_buckets || records == BUCKET_RECORDS_MAX {
            self.close_bucket(step.txn);
        }
        Ok(())
    }

    /// Writes the bucket that is being filled. This must be done before the log clock advances.
    pub(super) fn close_bucket<T: Txn>(&mut self, txn: &mut T) {
        if let Some(bucket) = self.open_bucket.take() {
            let (floor, key) = (
                &mut self.row.deduplication_floor,
                (bucket.expires_at_ms, bucket.first),
            );
            self.deduplication_expiries
                .insert(txn, self.keys, floor, key, bucket.others.into());
        }
    }

    /// Removes expired deduplication records.
    pub(crate) fn expire_deduplication<T: Txn>(
        &mut self,
        step: &mut Step<'_, T>,
    ) -> Result<(), StoreError> {
        let mut removed = 0;
        while removed < step.limits.step_budget {
            let floor = &mut self.row.deduplication_floor;
            let oldest = self
                .deduplication_expiries
                .first(step.txn, self.keys, floor)?;
            let Some(((expires_at_ms, first), others)) = oldest else {
                break;
            };
            if expires_at_ms > step.now.0 {
                break;
            }
            let bucket = Bucket {
                expires_at_ms,
                first,
                others,
            };
            self.remove_bucket(step.txn, &bucket);
            removed += bucket.hashes().count();
        }
        Ok(())
    }

    fn remove_bucket<T: Txn>(&mut self, txn: &mut T, bucket: &Bucket<Bytes>) {
        self.deduplication_expiries
            .remove(txn, self.keys, (bucket.expires_at_ms, bucket.first));
        for hash in bucket.hashes() {
            txn.delete(self.keys.hashed(Table::Deduplication, *hash));
        }
    }

    fn find_bucket<V: View>(
        &self,
        view: &V,
        expires_at_ms: u64,
        hash: Hash,
    ) -> Result<Bucket<Bytes>, StoreError> {
        let bound = |at_ms: u64| {
            self.keys
                .start(Table::DeduplicationExpiry)
                .with(at_ms.to_be_bytes())
        };
        let mut cursor = view.scan(&bound(expires_at_ms)..&bound(expires_at_ms + 1))?;
        while let Some((key, others)) = cursor.next()?
            && let Some(&first) = key.last_chunk()
        {
            let bucket = Bucket {
                expires_at_ms,
                first,
                others: Bytes::copy_from_slice(others),
            };
            if bucket.hashes().any(|it| *it == hash) {
                return Ok(bucket);
            }
        }
        Err(corrupt(
            "a deduplication record is missing from the expiry index",
        ))
    }
}
