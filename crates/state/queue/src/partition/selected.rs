//! Actions on the messages that an operator selected by sequence number.
//!
//! A selected message can be in any state. Deleting a message from the middle of a FIFO group does
//! not reorder the others. A redrive takes only the head of a group, so that the group's messages
//! reach their destination in order.

use squorum_proto::queue::{ActionResult, CauseKind, DeliveryRow, TransferTarget};
use squorum_store::{StoreError, Txn};

use super::{Candidate, Partition, is_in_flight};
use crate::step::Step;
use crate::stored_message::MessageHead;

/// The task number of a redrive that belongs to no move task. Tasks are numbered from 1, so such a
/// redrive never counts toward the progress of a task.
const NO_TASK: u64 = 0;

#[derive(Clone, Copy, Debug)]
pub(crate) enum Action<'a> {
    Delete,
    Release,
    Redrive(&'a TransferTarget),
}

impl Partition {
    /// Performs an action on one message. Nothing changes unless the result is `Done`.
    pub(crate) fn act_on<T: Txn>(
        &mut self,
        step: &mut Step<'_, T>,
        seq: u64,
        action: Action<'_>,
        include_in_flight: bool,
    ) -> Result<ActionResult, StoreError> {
        let Some((lane, row)) = self.find_message(step.txn, seq)? else {
            return Ok(ActionResult::NotFound);
        };
        let (head, _) = MessageHead::decode(&row)?;
        // An expired message may still be waiting for removal. A redrive must not revive it.
        if step.is_expired(head.sent_at) {
            return Ok(ActionResult::NotFound);
        }
        let delivery = self.delivery_row(step.txn, seq)?;
        let is_in_flight = delivery.as_ref().is_some_and(is_in_flight);
        match (action, delivery) {
            // A release neither starts nor respects a retry delay.
            (Action::Release, Some(mut delivery)) if delivery.deadline_ms > 0 => {
                step.record_end(&mut delivery, CauseKind::Returned, step.now.0);
                self.return_from_flight(step, seq, delivery)?;
            }
            (Action::Release, _) => return Ok(ActionResult::NotInFlight),
            _ if is_in_flight && !include_in_flight => return Ok(ActionResult::InFlight),
            (Action::Delete, delivery) => self.remove_selected(step, lane, seq, &head, delivery)?,
            (Action::Redrive(target), delivery) => {
                if let Some(obstacle) = self.obstacle_to_redrive(step, seq, &head, target)? {
                    return Ok(obstacle);
                }
                let candidate = Candidate {
                    tenant: head.tenant,
                    delivery,
                    group_id: head.group_id.clone(),
                    ..Candidate::fresh(seq, lane)
                };
                self.copy_to_outbox(step, &candidate, target, NO_TASK)?;
                self.remove_selected(step, lane, seq, &head, candidate.delivery)?;
            }
        }
        Ok(ActionResult::Done)
    }

    fn obstacle_to_redrive<T: Txn>(
        &self,
        step: &Step<'_, T>,
        seq: u64,
        head: &MessageHead,
        target: &TransferTarget,
    ) -> Result<Option<ActionResult>, StoreError> {
        // Check the limits first. If they postponed the head of a group, the messages behind it
        // must be postponed as well, so that the gateway retries all of them.
        if step.is_outbox_full([target]) || !step.has_move_budget() {
            return Ok(Some(ActionResult::Postponed));
        }
        let is_behind = step.settings.fifo && self.group(step, &head.group_id)?.head_seq != seq;
        Ok(is_behind.then_some(ActionResult::NotFirstInGroup))
    }

    fn remove_selected<T: Txn>(
        &mut self,
        step: &mut Step<'_, T>,
        lane: u32,
        seq: u64,
        head: &MessageHead,
        delivery: Option<DeliveryRow>,
    ) -> Result<(), StoreError> {
        match delivery {
            Some(delivery) => self.remove_received(step, seq, delivery),
            None => self.remove_unreceived(step, lane, seq, head),
        }
    }
}
