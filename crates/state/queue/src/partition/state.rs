//! Message states and the transitions between them.

use bytes::Bytes;
use squorum_proto::queue::DeliveryRow;
use squorum_store::{StoreError, Txn};

use super::Partition;
use super::scheduled_messages::SCHEDULED;
use crate::step::Step;

/// The state of a message. It determines which of the partition's counters and indexes the message
/// appears in.
///
/// In all variants, a `tenant` of 0 means that the message has no tenant.
#[derive(Clone, Copy, Debug)]
pub(crate) enum State {
    /// The message has not been stored yet, or has been removed.
    Absent,
    /// The message is visible, but is not in any index. This is the case for a message that
    /// receives find through the cursor or through its message group. It is also the case for a
    /// message that the current command has already selected.
    Visible,
    /// The message is visible and is in the ready index or its tenant's index. Used only by
    /// standard queues.
    Ready { tenant: u32, order: u64, lane: u32 },
    /// The message is in the delay index. Used only by standard queues.
    Delayed { tenant: u32, due_ms: u64 },
    /// The queue's delivery delay has not elapsed for the message yet. In other words, the message
    /// is at or above the maturity watermark. Used only by FIFO queues.
    Immature,
    /// The message is in flight and is in the deadline index.
    InFlight { tenant: u32, deadline_ms: u64 },
    /// The message is in the deadline index, but counts as delayed.
    Waiting { deadline_ms: u64 },
}

impl State {
    pub(super) fn ready(tenant: u32, order: u64, lane: u32) -> State {
        State::Ready {
            tenant,
            order,
            lane,
        }
    }
}

impl Partition {
    /// Moves a message from one state to another and updates the counters and indexes. The caller
    /// is responsible for updating the message's rows and its group.
    pub(crate) fn change_state<T: Txn>(
        &mut self,
        step: &mut Step<'_, T>,
        seq: u64,
        from: State,
        to: State,
    ) -> Result<(), StoreError> {
        self.leave(step, seq, from)?;
        self.enter(step, seq, to)
    }

    /// Returns the state of a message that has a delivery row.
    pub(super) fn state_of<T>(
        &self,
        step: &Step<'_, T>,
        seq: u64,
        delivery: &DeliveryRow,
    ) -> State {
        let tenant = delivery.tenant;
        match delivery.deadline_ms {
            0 if step.settings.fifo => self.state_in_group(seq),
            0 => State::ready(tenant, delivery.ready_order, delivery.lane),
            deadline_ms if delivery.is_waiting => State::Waiting { deadline_ms },
            deadline_ms => State::InFlight {
                tenant,
                deadline_ms,
            },
        }
    }

    /// Returns the state of a FIFO message that is not in flight.
    pub(super) fn state_in_group(&self, seq: u64) -> State {
        match seq < self.row.mature_seq {
            true => State::Visible,
            false => State::Immature,
        }
    }

    fn leave<T: Txn>(
        &mut self,
        step: &mut Step<'_, T>,
        seq: u64,
        state: State,
    ) -> Result<(), StoreError> {
        match state {
            State::Absent => {}
            State::Visible => self.row.visible -= 1,
            State::Ready { tenant, order, .. } => {
                self.row.visible -= 1;
                self.remove_visible(step, tenant, (order, seq))?;
            }
            State::Delayed { due_ms, .. } => {
                self.row.delayed -= 1;
                let index = match due_ms < SCHEDULED {
                    true => &mut self.delays,
                    false => &mut self.scheduled_messages,
                };
                index.remove(step.txn, self.keys, (due_ms, seq));
            }
            State::Immature => self.row.delayed -= 1,
            State::InFlight {
                tenant,
                deadline_ms,
            } => {
                self.deadlines
                    .remove(step.txn, self.keys, (deadline_ms, seq));
                self.update_in_flight(step, tenant, -1)?;
            }
            State::Waiting { deadline_ms } => {
                self.deadlines
                    .remove(step.txn, self.keys, (deadline_ms, seq));
                self.row.delayed -= 1;
                self.row.waiting -= 1;
            }
        }
        Ok(())
    }

    fn enter<T: Txn>(
        &mut self,
        step: &mut Step<'_, T>,
        seq: u64,
        state: State,
    ) -> Result<(), StoreError> {
        match state {
            State::Absent => {}
            State::Visible => self.row.visible += 1,
            State::Ready {
                tenant,
                order,
                lane,
            } => {
                self.row.visible += 1;
                self.add_visible(step, tenant, (order, seq), lane)?;
            }
            State::Delayed { tenant, due_ms } => {
                self.row.delayed += 1;
                self.insert_delayed(step, due_ms, seq, tenant);
            }
            State::Immature => self.row.delayed += 1,
            State::InFlight {
                tenant,
                deadline_ms,
            } => {
                let (floor, key) = (&mut self.row.deadline_floor, (deadline_ms, seq));
                self.deadlines
                    .insert(step.txn, self.keys, floor, key, Bytes::new());
                self.update_in_flight(step, tenant, 1)?;
            }
            State::Waiting { deadline_ms } => {
                let (floor, key) = (&mut self.row.deadline_floor, (deadline_ms, seq));
                self.deadlines
                    .insert(step.txn, self.keys, floor, key, Bytes::new());
                self.row.delayed += 1;
                self.row.waiting += 1;
            }
        }
        Ok(())
    }
}
