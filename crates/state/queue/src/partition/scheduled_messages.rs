//! Standard messages that wait for a moment of the wall clock, which may be set right meanwhile.
//!
//! They are in the table of the delay index, behind all that wait for a time of the shard's clock, and
//! the due times of their heads say so. Only since feature level 2: before, such a message waits like one
//! with a delay.

use squorum_store::{StoreError, Txn, View};
use squorum_types::Timestamp;

use super::Partition;
use crate::step::{Now, Step};

/// Orders from here on are moments of the wall clock.
pub(super) const SCHEDULED: u64 = 1 << 63;

/// The due time of a message that waits for this moment of the wall clock.
pub(crate) fn scheduled_message(moment: Timestamp) -> Timestamp {
    Timestamp(SCHEDULED | moment.0)
}

/// The moment that a message waits for, if it is one of the wall clock.
pub(crate) fn scheduled_message_of(due: Timestamp) -> Option<Timestamp> {
    due.0.checked_sub(SCHEDULED).map(Timestamp)
}

impl Partition {
    /// Messages whose moment has come become visible.
    pub(super) fn keep_scheduled_messages<T: Txn>(
        &mut self,
        step: &mut Step<'_, T>,
    ) -> Result<(), StoreError> {
        let now = step.time();
        for _ in 0..step.limits.step_budget {
            let Some((due, seq, tenant)) = self.first_scheduled_message(step.txn)? else {
                return Ok(());
            };
            if scheduled_message_of(due) > Some(now.shown(now.at)) {
                return Ok(());
            }
            self.end_delay(step, seq, due.0, &tenant)?;
        }
        Ok(())
    }

    /// When the next one is due, by the shard's clock as it stands to the wall clock now.
    pub(super) fn next_scheduled_message<V: View>(
        &mut self,
        view: &V,
        now: Now,
    ) -> Result<Option<Timestamp>, StoreError> {
        let first = self.first_scheduled_message(view)?;
        let moment = first.and_then(|(due, ..)| scheduled_message_of(due));
        Ok(moment.map(|moment| now.counted(moment)))
    }

    fn first_scheduled_message<V: View>(
        &mut self,
        view: &V,
    ) -> Result<Option<(Timestamp, u64, bytes::Bytes)>, StoreError> {
        let floor = &mut self.row.schedule_floor;
        // Nothing to look for, nor a floor to move, where there never was one.
        if *floor == 0 {
            return Ok(None);
        }
        let first = self.scheduled_messages.first(view, self.keys, floor)?;
        Ok(first.map(|((due_ms, seq), tenant)| (Timestamp(due_ms), seq, tenant)))
    }
}
