//! Handles the state changes that are caused by the passage of time, such as expiring visibility
//! timeouts. This runs before every command on a partition.

use squorum_proto::queue::CauseKind;
use squorum_store::{StoreError, Txn};

use super::fair::decode_u32;
use super::fifo::GroupOrder;
use super::{Partition, State};
use crate::keys::INDEXED_LANE;
use crate::step::Step;
use crate::stored_message::MessageHead;

impl Partition {
    /// Processes the visibility timeouts, delays and retention periods that have expired.
    ///
    /// Each kind of work is limited to `step_budget` steps. If any work is left over, the
    /// partition's status reports that more work is due. Returns `false` if the partition may still
    /// contain messages past their retention period.
    pub(crate) fn advance<T: Txn>(&mut self, step: &mut Step<'_, T>) -> Result<bool, StoreError> {
        self.return_due(step)?;
        if step.settings.fifo {
            self.mature(step)?;
            self.expire_deduplication(step)?;
            self.expire_attempts(step)?;
        } else {
            self.end_delays(step)?;
            self.activate_scheduled_messages(step)?;
        }
        let arrivals_lagging = self.expire_arrivals(step)?;
        let head_lagging = self.advance_head(step)?;
        Ok(!head_lagging && !arrivals_lagging)
    }

    /// Ends the visibility timeouts and retry delays that have expired.
    fn return_due<T: Txn>(&mut self, step: &mut Step<'_, T>) -> Result<(), StoreError> {
        for _ in 0..step.limits.step_budget {
            let floor = &mut self.row.deadline_floor;
            let first = self.deadlines.first(step.txn, self.keys, floor)?;
            let Some(((deadline_ms, seq), _)) = first else {
                return Ok(());
            };
            if deadline_ms > step.now.0 {
                return Ok(());
            }
            let delivery = self.required_delivery_row(step.txn, seq)?;
            match delivery.is_waiting {
                true => self.return_from_flight(step, seq, delivery)?,
                false => {
                    self.fail_delivery(step, seq, delivery, (CauseKind::TimedOut, deadline_ms))?
                }
            }
        }
        Ok(())
    }

    /// Makes the messages of a standard queue visible once their delay has elapsed.
    fn end_delays<T: Txn>(&mut self, step: &mut Step<'_, T>) -> Result<(), StoreError> {
        for _ in 0..step.limits.step_budget {
            let floor = &mut self.row.delay_floor;
            let first = self.delays.first(step.txn, self.keys, floor)?;
            let Some(((due_ms, seq), tenant)) = first else {
                return Ok(());
            };
            if due_ms > step.now.0 {
                return Ok(());
            }
            self.end_delay(step, seq, due_ms, &tenant)?;
        }
        Ok(())
    }

    /// Removes a message from the delay index and makes it visible. `tenant` is the encoded tenant,
    /// as stored in the message's index entry.
    pub(super) fn end_delay<T: Txn>(
        &mut self,
        step: &mut Step<'_, T>,
        seq: u64,
        due_ms: u64,
        tenant: &[u8],
    ) -> Result<(), StoreError> {
        let tenant = if tenant.is_empty() {
            0
        } else {
            decode_u32(tenant)?
        };
        let ready = State::ready(tenant, seq, INDEXED_LANE);
        self.change_state(step, seq, State::Delayed { tenant, due_ms }, ready)
    }

    /// Makes the messages of a FIFO partition visible once their delay has elapsed, by advancing
    /// the maturity watermark past them.
    ///
    /// This uses the queue's current delay setting, so changing the setting also affects messages
    /// that are already stored. However, a message that is already below the watermark is never
    /// delayed again.
    fn mature<T: Txn>(&mut self, step: &mut Step<'_, T>) -> Result<(), StoreError> {
        let mut misses = 0;
        for _ in 0..step.limits.step_budget {
            let seq = self.row.mature_seq;
            if seq >= self.row.next_seq {
                return Ok(());
            }
            let Some((_, row)) = self.find_message(step.txn, seq)? else {
                misses += 1;
                self.row.mature_seq = self.after_missing(step, seq, misses)?;
                continue;
            };
            misses = 0;
            let (head, _) = MessageHead::decode(&row)?;
            if head.sent_at.plus_ms(step.settings.delay_ms) > step.now {
                return Ok(());
            }
            self.row.mature_seq = seq + 1;
            self.change_state(step, seq, State::Immature, State::Visible)?;
            self.on_message_visible(step, &head.group_id, seq, GroupOrder::OfHead)?;
        }
        Ok(())
    }
}
