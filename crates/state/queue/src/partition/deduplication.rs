//! Deduplication records for FIFO queues.
//!
//! After a message is sent, other messages with the same deduplication ID are discarded for five
//! minutes, even if the original is deleted in that time.

use bytes::Bytes;
use squorum_proto::queue::DeduplicationRow;
use squorum_store::{StoreError, Txn};
use squorum_types::limits::DEDUPLICATION_WINDOW_MS;

use super::Partition;
use crate::keys::Table;
use crate::rows;
use crate::step::Step;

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
    ) {
        let key = self.keys.hashed(Table::Deduplication, hash);
        if let Some(expired) = expired {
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
        let floor = &mut self.row.deduplication_floor;
        let expiry = (expires_at_ms, hash);
        self.deduplication_expiries
            .insert(step.txn, self.keys, floor, expiry, Bytes::new());
    }

    /// Removes expired deduplication records.
    pub(crate) fn expire_deduplication<T: Txn>(
        &mut self,
        step: &mut Step<'_, T>,
    ) -> Result<(), StoreError> {
        for _ in 0..step.limits.step_budget {
            let floor = &mut self.row.deduplication_floor;
            let first = self
                .deduplication_expiries
                .first(step.txn, self.keys, floor)?;
            let Some(((expires_at_ms, hash), _)) = first else {
                return Ok(());
            };
            if expires_at_ms > step.now.0 {
                return Ok(());
            }
            let expiry = (expires_at_ms, hash);
            self.deduplication_expiries
                .remove(step.txn, self.keys, expiry);
            step.txn
                .delete(self.keys.hashed(Table::Deduplication, hash));
        }
        Ok(())
    }
}
