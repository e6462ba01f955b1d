//! Selects the messages to deliver from a FIFO partition, working through one message group at a
//! time.
//!
//! Invariants:
//!
//! 1. A group has a row as long as it has messages. The row points to the group's earliest message,
//!    called the head.
//! 2. A group is in the available index, at the position stored in its row, if and only if its head
//!    is neither in flight nor delayed. A single index lookup therefore finds every group with a
//!    deliverable message, and a group is locked while its head is in flight.
//! 3. The deliverable messages of a group run from its head up to the first message that is in
//!    flight or delayed. No message overtakes an in-flight message in the same group.
//!
//! A group's position is normally the sequence number of its head, so the group with the oldest
//! message is served first. As on AWS, a group moves to the back of the queue when its head becomes
//! visible again after a receive. This prevents one failing group from starving the others.

use bytes::Bytes;
use squorum_proto::queue::GroupRow;
use squorum_store::{Cursor, StoreError, Txn, View};

use super::dead_letters::Disposition;
use super::{Candidate, Partition, State};
use crate::keys::{ORDINARY_LANE, trailing_seq};
use crate::rows::{self, corrupt};
use crate::step::Step;

/// Number of messages to read ahead when scanning a group. This is enough to satisfy the largest
/// possible receive and also find the message that follows.
const READ_AHEAD: usize = 10;

/// A message group from which the current receive takes messages.
#[derive(Debug)]
pub(crate) struct Served {
    group_id: String,
    row: GroupRow,
}

/// Specifies where a message group is placed among the groups that are waiting to be served.
#[derive(Clone, Copy, Debug)]
pub(crate) enum GroupOrder {
    /// The group is placed according to the age of its first message.
    OfHead,
    /// The group is placed after all other groups.
    Last,
}

impl Partition {
    /// Selects up to `count` messages from the groups that are not locked. Messages that have
    /// expired or must be dead-lettered are removed along the way.
    ///
    /// This does not lock the selected groups. The caller must do that by calling
    /// [`groups_served`](Self::groups_served).
    pub(crate) fn choose_fifo<T: Txn>(
        &mut self,
        step: &mut Step<'_, T>,
        count: usize,
    ) -> Result<(Vec<Candidate>, Vec<Served>), StoreError> {
        for _ in 0..step.limits.step_budget {
            let (chosen, served) = self.find_fifo_candidates(step, count)?;
            let mut removed_any = false;
            for candidate in &chosen {
                match self.expire_or_move(step, candidate)? {
                    Disposition::Deliver => {}
                    Disposition::Removed => removed_any = true,
                    // The later messages of the group must not be dead-lettered first.
                    Disposition::Postponed => {
                        removed_any = true;
                        break;
                    }
                    Disposition::Blocked => return Ok((Vec::new(), Vec::new())),
                }
            }
            if !removed_any {
                return Ok((chosen, served));
            }
        }
        Ok((Vec::new(), Vec::new()))
    }

    fn find_fifo_candidates<T: Txn>(
        &mut self,
        step: &mut Step<'_, T>,
        count: usize,
    ) -> Result<(Vec<Candidate>, Vec<Served>), StoreError> {
        let floor = &mut self.row.available_floor;
        let available = self
            .available
            .first_many(step.txn, self.keys, floor, count)?;
        let mut chosen = Vec::with_capacity(count);
        let mut served = Vec::new();
        for ((_, head_seq), group_id) in available {
            if chosen.len() >= count {
                break;
            }
            let group_id = String::from_utf8(group_id.to_vec())
                .map_err(|_| corrupt("malformed group ID in the available index"))?;
            let wanted = count - chosen.len();
            let row = self.group(step, &group_id)?;
            let wanted = usize::try_from(row.count).map_or(wanted, |count| count.min(wanted));
            let seqs = self.first_of_group(step.txn, &group_id, head_seq, wanted)?;
            for seq in seqs {
                let delivery = self.delivery_row(step.txn, seq)?;
                let in_flight = delivery.as_ref().is_some_and(|row| row.deadline_ms > 0);
                if in_flight || seq >= self.row.mature_seq {
                    break;
                }
                chosen.push(Candidate {
                    delivery,
                    group_id: group_id.clone(),
                    ..Candidate::fresh(seq, ORDINARY_LANE)
                });
            }
            served.push(Served { group_id, row });
        }
        Ok((chosen, served))
    }

    /// Locks the groups that a receive took messages from. If the visibility timeout is zero, the
    /// messages stay visible, so we move their groups to the back of the queue instead of locking
    /// them.
    pub(crate) fn groups_served<T: Txn>(
        &mut self,
        step: &mut Step<'_, T>,
        served: Vec<Served>,
        visibility_timeout_ms: u64,
    ) -> Result<(), StoreError> {
        for Served { group_id, mut row } in served {
            self.make_unavailable(step, &mut row);
            if visibility_timeout_ms == 0 {
                let position = self.next_back_order();
                self.make_available(step, &group_id, &mut row, position);
            }
            rows::put(step.txn, self.keys.message_group(&group_id), &row);
        }
        Ok(())
    }

    /// Appends a new message to its group. If the queue has a delivery delay, the message starts
    /// out delayed.
    pub(crate) fn join_group<T: Txn>(
        &mut self,
        step: &mut Step<'_, T>,
        group_id: &str,
        seq: u64,
    ) -> Result<(), StoreError> {
        let mature = step.settings.delay_ms == 0 && self.row.mature_seq == seq;
        if mature {
            self.row.mature_seq = seq + 1;
        }
        self.change_state(step, seq, State::Absent, self.state_in_group(seq))?;
        self.group_push(step, group_id, seq)
    }

    fn group_push<T: Txn>(
        &mut self,
        step: &mut Step<'_, T>,
        group_id: &str,
        seq: u64,
    ) -> Result<(), StoreError> {
        let row_key = self.keys.message_group(group_id);
        let group: Option<GroupRow> = rows::get(step.txn, &row_key)?;
        let mut group = group.unwrap_or(GroupRow {
            head_seq: seq,
            ..GroupRow::default()
        });
        group.count += 1;
        self.successors.push(group_id, seq);
        if group.head_seq == seq && seq < self.row.mature_seq {
            self.make_available(step, group_id, &mut group, seq);
        }
        step.txn
            .insert(self.keys.group_message(group_id, seq), Bytes::new());
        match group.head_seq == seq {
            true => rows::insert(step.txn, row_key, &group),
            false => rows::put(step.txn, row_key, &group),
        }
        Ok(())
    }

    /// Removes a message from its group. The message's delivery row must already have been deleted.
    pub(crate) fn group_remove<T: Txn>(
        &mut self,
        step: &mut Step<'_, T>,
        group_id: &str,
        seq: u64,
    ) -> Result<(), StoreError> {
        step.txn.delete(self.keys.group_message(group_id, seq));
        let row_key = self.keys.message_group(group_id);
        let mut group = self.group(step, group_id)?;
        group.count -= 1;
        if group.head_seq == seq {
            self.make_unavailable(step, &mut group);
            if group.count == 0 {
                self.successors.remove_group(group_id, seq);
                step.txn.delete(row_key);
                return Ok(());
            }
            group.head_seq = self.next_in_group(step.txn, group_id, seq)?;
            self.make_available_if_ready(step, group_id, &mut group)?;
        }
        self.successors.remove(seq);
        rows::put(step.txn, row_key, &group);
        Ok(())
    }

    /// Called when a message becomes visible. If it is the first message in its group, the group
    /// becomes available to receives.
    pub(crate) fn on_message_visible<T: Txn>(
        &mut self,
        step: &mut Step<'_, T>,
        group_id: &str,
        seq: u64,
        order: GroupOrder,
    ) -> Result<(), StoreError> {
        let mut group = self.group(step, group_id)?;
        if group.head_seq == seq && group.position == 0 {
            let position = match order {
                GroupOrder::OfHead => seq,
                GroupOrder::Last => self.next_back_order(),
            };
            self.make_available(step, group_id, &mut group, position);
            rows::put(step.txn, self.keys.message_group(group_id), &group);
        }
        Ok(())
    }

    /// Called when a visible message is hidden without being delivered. If it is the first message in
    /// its group, the group is locked.
    pub(super) fn on_message_hidden<T: Txn>(
        &mut self,
        step: &mut Step<'_, T>,
        group_id: &str,
        seq: u64,
    ) -> Result<(), StoreError> {
        let mut group = self.group(step, group_id)?;
        if group.head_seq == seq {
            self.make_unavailable(step, &mut group);
            rows::put(step.txn, self.keys.message_group(group_id), &group);
        }
        Ok(())
    }

    /// Makes a group available to receives if its first message is neither in flight nor delayed.
    /// The age of that message determines the group's position.
    fn make_available_if_ready<T: Txn>(
        &mut self,
        step: &mut Step<'_, T>,
        group_id: &str,
        group: &mut GroupRow,
    ) -> Result<(), StoreError> {
        let delivery = self.delivery_row(step.txn, group.head_seq)?;
        let in_flight = delivery.is_some_and(|row| row.deadline_ms > 0);
        if !in_flight && group.head_seq < self.row.mature_seq {
            self.make_available(step, group_id, group, group.head_seq);
        }
        Ok(())
    }

    fn make_available<T: Txn>(
        &mut self,
        step: &mut Step<'_, T>,
        group_id: &str,
        group: &mut GroupRow,
        position: u64,
    ) {
        assert!(
            group.position == 0 && position > 0,
            "a message group must not be added to the available index twice or at position \
             zero"
        );
        group.position = position;
        let floor = &mut self.row.available_floor;
        let key = (position, group.head_seq);
        let group_id = Bytes::copy_from_slice(group_id.as_bytes());
        self.available
            .insert(step.txn, self.keys, floor, key, group_id);
        self.row.available_groups += 1;
    }

    fn make_unavailable<T: Txn>(&mut self, step: &mut Step<'_, T>, group: &mut GroupRow) {
        if group.position != 0 {
            self.available
                .remove(step.txn, self.keys, (group.position, group.head_seq));
            group.position = 0;
            self.row.available_groups -= 1;
        }
    }

    pub(super) fn group<T: Txn>(
        &self,
        step: &Step<'_, T>,
        group_id: &str,
    ) -> Result<GroupRow, StoreError> {
        let group = rows::get(step.txn, &self.keys.message_group(group_id))?;
        group.ok_or_else(|| corrupt("a message belongs to a message group that does not exist"))
    }

    /// Returns the sequence numbers of the first `count` messages in a group. The group must have
    /// at least that many messages.
    fn first_of_group<V: View>(
        &mut self,
        view: &V,
        group_id: &str,
        head_seq: u64,
        count: usize,
    ) -> Result<Vec<u64>, StoreError> {
        let mut seqs = vec![head_seq];
        let mut last = head_seq;
        while seqs.len() < count {
            last = self.next_in_group(view, group_id, last)?;
            seqs.push(last);
        }
        Ok(seqs)
    }

    /// Returns the sequence number of the next message in a group. The caller must ensure that
    /// `seq` is not the group's last message.
    ///
    /// If this requires a scan, we read ahead and cache the results for later calls.
    fn next_in_group<V: View>(
        &mut self,
        view: &V,
        group_id: &str,
        seq: u64,
    ) -> Result<u64, StoreError> {
        if let Some(next) = self.successors.after(seq)
            && view.contains(&self.keys.group_message(group_id, next))?
        {
            return Ok(next);
        }
        let range = self.keys.group_messages_from(group_id, seq + 1);
        let mut cursor = view.scan(&range.start..&range.end)?;
        let mut seqs = vec![seq];
        while seqs.len() <= READ_AHEAD
            && let Some((key, _)) = cursor.next()?
        {
            seqs.push(trailing_seq(key).ok_or_else(|| corrupt("malformed group message key"))?);
        }
        self.successors.record_run(&seqs);
        seqs.get(1)
            .copied()
            .ok_or_else(|| corrupt("a message group contains fewer messages than its stored count"))
    }
}
