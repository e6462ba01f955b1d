//! Allows a receive from a FIFO queue to be retried with the same `ReceiveRequestAttemptId`.
//!
//! The retry returns the same messages and receipt handles as the original receive. It is rejected
//! if any of those messages has since been deleted or had its visibility timeout changed.

use bytes::Bytes;
use squorum_proto::queue::{AttemptRow, DeliveredMessage, DeliveryRow};
use squorum_store::{StoreError, Txn};
use squorum_types::Feature;
use squorum_types::limits::RECEIVE_ATTEMPT_WINDOW_MS;

use super::{CommandId, Partition, is_in_flight};
use crate::keys::{ORDINARY_LANE, Table};
use crate::rows;
use crate::step::Step;

pub(crate) type AttemptHash = [u8; 16];

/// The result of looking up a receive attempt.
#[derive(Debug)]
pub(crate) enum Replay {
    Repeated(Vec<DeliveredMessage>),
    /// The attempt is unknown or its visibility timeout has expired, so the request is treated as a
    /// new receive.
    Nothing,
    NotRetryable,
}

impl Partition {
    /// Handles a retried receive by returning the same messages as before and restarting their
    /// visibility timeouts.
    pub(crate) fn replay_attempt<T: Txn>(
        &mut self,
        step: &mut Step<'_, T>,
        hash: AttemptHash,
        visibility_timeout_ms: u64,
        receive: CommandId,
    ) -> Result<Replay, StoreError> {
        let key = self.keys.hashed(Table::Attempt, hash);
        let Some(mut attempt) = rows::get::<AttemptRow, _>(step.txn, &key)? else {
            return Ok(Replay::Nothing);
        };
        if attempt.expires_at_ms <= step.now.0 {
            return Ok(Replay::Nothing);
        }
        let mut rows_of_deliveries = Vec::with_capacity(attempt.deliveries.len());
        for delivered in &attempt.deliveries {
            match self.delivery_row(step.txn, delivered.seq)? {
                Some(row)
                    if row.delivery_number == delivered.delivery_number
                        && row.deadline_ms == attempt.deadline_ms
                        && !row.is_waiting =>
                {
                    rows_of_deliveries.push((delivered.seq, row));
                }
                Some(row) if attempt.deadline_ms <= step.now.0 && !is_extended(&row, delivered) => {
                }
                _ if Feature::ReceiveRetryRejection.is_enabled_at(step.feature_level) => {
                    return Ok(Replay::NotRetryable);
                }
                _ => {}
            }
        }
        if rows_of_deliveries.len() < attempt.deliveries.len() || visibility_timeout_ms == 0 {
            return Ok(Replay::Nothing);
        }
        attempt.deadline_ms = step.now.plus_ms(visibility_timeout_ms).0;
        for (seq, mut row) in rows_of_deliveries {
            step.repeat_receive(&mut row, receive);
            self.hide_until(step, seq, row, attempt.deadline_ms)?;
            if step.wants_bodies {
                let message = self.read_message(step, ORDINARY_LANE, seq)?;
                step.messages.extend(message);
            }
        }
        attempt.repeats += 1;
        rows::put(step.txn, key, &attempt);
        Ok(Replay::Repeated(attempt.deliveries))
    }

    /// Remembers which messages a receive delivered, so that a retry with the same attempt ID can
    /// return them again.
    pub(crate) fn record_attempt<T: Txn>(
        &mut self,
        step: &mut Step<'_, T>,
        hash: AttemptHash,
        deliveries: &[DeliveredMessage],
        visibility_timeout_ms: u64,
    ) -> Result<(), StoreError> {
        self.remove_attempt(step, hash)?;
        if deliveries.is_empty() || visibility_timeout_ms == 0 {
            return Ok(());
        }
        let attempt = AttemptRow {
            expires_at_ms: step.now.plus_ms(RECEIVE_ATTEMPT_WINDOW_MS).0,
            deadline_ms: step.now.plus_ms(visibility_timeout_ms).0,
            deliveries: deliveries.to_vec(),
            repeats: 0,
            releases: 0,
        };
        rows::put(step.txn, self.keys.hashed(Table::Attempt, hash), &attempt);
        let floor = &mut self.row.attempt_floor;
        let expiry = (attempt.expires_at_ms, hash);
        self.attempt_expiries
            .insert(step.txn, self.keys, floor, expiry, Bytes::new());
        Ok(())
    }

    /// Records that a receive with an attempt ID has been undone.
    ///
    /// The client may have retried the receive with the same ID and been given the same messages.
    /// Returns `true` if the original receive and all such retries have now been undone, which
    /// means that no client holds the messages. Returns `false` otherwise, or if the attempt's
    /// record no longer exists.
    pub(crate) fn release_attempt<T: Txn>(
        &mut self,
        step: &mut Step<'_, T>,
        hash: AttemptHash,
        deliveries: &[DeliveredMessage],
    ) -> Result<bool, StoreError> {
        let key = self.keys.hashed(Table::Attempt, hash);
        let attempt = rows::get::<AttemptRow, _>(step.txn, &key)?;
        let Some(mut attempt) = attempt.filter(|attempt| attempt.deliveries == deliveries) else {
            return Ok(false);
        };
        attempt.releases += 1;
        if attempt.releases <= attempt.repeats {
            rows::put(step.txn, key, &attempt);
            return Ok(false);
        }
        self.remove_attempt(step, hash)?;
        Ok(true)
    }

    /// Removes an attempt's record, if it exists.
    pub(crate) fn remove_attempt<T: Txn>(
        &mut self,
        step: &mut Step<'_, T>,
        hash: AttemptHash,
    ) -> Result<(), StoreError> {
        let key = self.keys.hashed(Table::Attempt, hash);
        if let Some(old) = rows::get::<AttemptRow, _>(step.txn, &key)? {
            self.attempt_expiries
                .remove(step.txn, self.keys, (old.expires_at_ms, hash));
            step.txn.delete(key);
        }
        Ok(())
    }

    /// Removes expired attempt records.
    pub(crate) fn expire_attempts<T: Txn>(
        &mut self,
        step: &mut Step<'_, T>,
    ) -> Result<(), StoreError> {
        for _ in 0..step.limits.step_budget {
            let floor = &mut self.row.attempt_floor;
            let first = self.attempt_expiries.first(step.txn, self.keys, floor)?;
            match first {
                Some(((expires_at_ms, hash), _)) if expires_at_ms <= step.now.0 => {
                    self.remove_attempt(step, hash)?;
                }
                _ => return Ok(()),
            }
        }
        Ok(())
    }
}

/// Returns `true` if a delivery is still in flight after its original visibility timeout has
/// expired.
fn is_extended(row: &DeliveryRow, delivered: &DeliveredMessage) -> bool {
    row.delivery_number == delivered.delivery_number && is_in_flight(row)
}
