//! Scheduled messages, which become visible at a given wall-clock time even if the wall clock is
//! adjusted while they wait.
//!
//! Scheduled messages exist only in standard queues. They are stored in the same table as ordinary
//! delayed messages, whose due times refer to the log clock. To tell the two apart, we set the high
//! bit of a scheduled message's due time. This also makes scheduled messages sort after all
//! ordinary delayed messages.
//!
//! This behavior requires feature level 2. At lower levels, a scheduled message is treated as an
//! ordinary delayed message.

use squorum_store::{StoreError, Txn, View};
use squorum_types::Timestamp;

use super::Partition;
use crate::step::{EntryTime, Step};

/// Flag bit that marks a due time as a wall-clock time.
pub(crate) const SCHEDULED: u64 = 1 << 63;

/// Encodes a wall-clock time as the due time of a scheduled message.
pub(crate) fn scheduled_due(deliver_at: Timestamp) -> Timestamp {
    Timestamp(SCHEDULED | deliver_at.0)
}

/// Decodes the wall-clock time from a due time. Returns `None` if the message is not a scheduled
/// message.
pub(crate) fn scheduled_time(due: Timestamp) -> Option<Timestamp> {
    due.0.checked_sub(SCHEDULED).map(Timestamp)
}

impl Partition {
    /// Makes scheduled messages visible once their delivery time has been reached.
    pub(super) fn activate_scheduled_messages<T: Txn>(
        &mut self,
        step: &mut Step<'_, T>,
    ) -> Result<(), StoreError> {
        let now = step.time();
        for _ in 0..step.limits.step_budget {
            let Some((due, seq, tenant)) = self.first_scheduled_message(step.txn)? else {
                return Ok(());
            };
            if scheduled_time(due) > Some(now.to_wall_clock(now.at)) {
                return Ok(());
            }
            self.end_delay(step, seq, due.0, &tenant)?;
        }
        Ok(())
    }

    /// Returns the due time of the next scheduled message, converted to the log clock using the
    /// current wall-clock offset.
    pub(super) fn next_scheduled_message<V: View>(
        &mut self,
        view: &V,
        now: EntryTime,
    ) -> Result<Option<Timestamp>, StoreError> {
        let first = self.first_scheduled_message(view)?;
        let deliver_at = first.and_then(|(due, ..)| scheduled_time(due));
        Ok(deliver_at.map(|deliver_at| now.to_log_clock(deliver_at)))
    }

    fn first_scheduled_message<V: View>(
        &mut self,
        view: &V,
    ) -> Result<Option<(Timestamp, u64, bytes::Bytes)>, StoreError> {
        let floor = &mut self.row.schedule_floor;
        // A floor of 0 means that the partition has never had a scheduled message. Skip the lookup
        // in that case, because it would overwrite the floor.
        if *floor == 0 {
            return Ok(None);
        }
        let first = self.scheduled_messages.first(view, self.keys, floor)?;
        Ok(first.map(|((due_ms, seq), tenant)| (Timestamp(due_ms), seq, tenant)))
    }
}
