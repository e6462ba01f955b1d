//! Message selection in standard partitions.
//!
//! A receive takes messages from two sources and merges them in order. The first source is the
//! ready index, which holds messages that became visible after a timeout or a delay. The second is
//! the message table, from which new messages are read starting at the partition's cursor.

use bytes::Bytes;
use squorum_store::{Cursor, StoreError, Txn};

use super::dead_letters::Disposition;
use super::fair::decode_u32;
use super::scheduled_messages::SCHEDULED;
use super::tenants::SortKey;
use super::{Candidate, Partition, State};
use crate::keys::{ORDINARY_LANE, trailing_seq};
use crate::rows::corrupt;
use crate::step::Step;
use crate::stored_message::StoredMessage;

impl Partition {
    /// Selects up to `count` visible messages from a standard partition.
    ///
    /// A message that has reached its maximum receive count is dead-lettered instead of being
    /// selected. The step budget limits how much dead-lettering a single call can do.
    pub(crate) fn choose_standard<T: Txn>(
        &mut self,
        step: &mut Step<'_, T>,
        count: usize,
    ) -> Result<Vec<Candidate>, StoreError> {
        if self.visible_of_tenants() > 0 {
            return self.choose_fairly(step, count);
        }
        let mut chosen = Vec::with_capacity(count);
        for _ in 0..step.limits.step_budget {
            let wanted = count - chosen.len();
            let removed_any = self.choose_round(step, wanted, &mut chosen)?;
            if !removed_any || chosen.len() == count {
                break;
            }
        }
        Ok(chosen)
    }

    /// Makes one attempt to select `count` messages. Returns `true` if any candidate had to be
    /// removed from the queue, in which case trying again may find more messages.
    fn choose_round<T: Txn>(
        &mut self,
        step: &mut Step<'_, T>,
        count: usize,
        chosen: &mut Vec<Candidate>,
    ) -> Result<bool, StoreError> {
        let floor = &mut self.row.ready_floor;
        let ready = self.ready.first_many(step.txn, self.keys, floor, count)?;
        let mut ready = ready.into_iter().peekable();
        // We don't need to scan from the cursor if the ready index already has enough messages that
        // sort before the cursor. Any message that the scan found would be delivered after those.
        let below_cursor = |key: &(u64, u64)| key.0 <= self.row.cursor_seq;
        let scan = ready.len() < count || !ready.clone().all(|(key, _)| below_cursor(&key));
        let fresh = if scan {
            self.scan_fresh(step, count)?
        } else {
            Vec::new()
        };
        let mut fresh = fresh.into_iter().peekable();

        let mut removed_any = false;
        for _ in 0..count {
            let fresh_seq = fresh.peek().map_or(u64::MAX, |(seq, _)| *seq);
            let (candidate, sort_key) = match ready.next_if(|((order, _), _)| *order <= fresh_seq) {
                Some((sort_key, lane)) => (
                    self.ready_candidate(step, sort_key.1, &lane)?,
                    Some(sort_key),
                ),
                None => {
                    let Some((seq, message)) = fresh.next() else {
                        break;
                    };
                    let fresh = Candidate::fresh(seq, ORDINARY_LANE);
                    (Candidate { message, ..fresh }, None)
                }
            };
            match self.take_candidate(step, &candidate, sort_key)? {
                Disposition::Deliver => chosen.push(candidate),
                Disposition::Removed | Disposition::Postponed => removed_any = true,
                Disposition::Blocked => return Ok(false),
            }
        }
        Ok(removed_any)
    }

    /// Selects a message by removing it from its index or by moving the cursor past it. If the
    /// result is [`Disposition::Blocked`], the message stays where it is.
    pub(super) fn take_candidate<T: Txn>(
        &mut self,
        step: &mut Step<'_, T>,
        candidate: &Candidate,
        sort_key: Option<SortKey>,
    ) -> Result<Disposition, StoreError> {
        let disposition = self.expire_or_move(step, candidate)?;
        match sort_key {
            Some((order, seq)) if disposition == Disposition::Deliver => {
                self.change_state(step, seq, candidate.ready(order), State::Visible)?;
            }
            None if disposition != Disposition::Blocked => self.row.cursor_seq = candidate.seq + 1,
            _ => {}
        }
        Ok(disposition)
    }

    fn ready_candidate<T: Txn>(
        &self,
        step: &Step<'_, T>,
        seq: u64,
        lane: &Bytes,
    ) -> Result<Candidate, StoreError> {
        Ok(Candidate {
            delivery: self.delivery_row(step.txn, seq)?,
            ..Candidate::fresh(seq, decode_u32(lane)?)
        })
    }

    /// Returns up to `count` messages that have never been received, starting at the cursor. The
    /// stored rows are included if the caller needs bodies.
    pub(super) fn scan_fresh<T: Txn>(
        &self,
        step: &Step<'_, T>,
        count: usize,
    ) -> Result<Vec<(u64, Option<StoredMessage>)>, StoreError> {
        let mut fresh = Vec::with_capacity(count);
        let mut seq = self.row.cursor_seq;
        // Recently sent messages are still in memory and can be read without a scan.
        while fresh.len() < count
            && seq < self.row.next_seq
            && let Some(Some(row)) = step
                .txn
                .get_buffered(&self.keys.message(ORDINARY_LANE, seq))
        {
            let decode = || StoredMessage::decode(seq, row);
            fresh.push((seq, step.wants_bodies.then(decode).transpose()?));
            seq += 1;
        }
        if fresh.len() == count || seq >= self.row.next_seq {
            return Ok(fresh);
        }
        let range = self.keys.messages_from(seq);
        let mut cursor = match step.wants_bodies {
            true => step.txn.scan(&range.start..&range.end)?,
            false => step.txn.scan_keys(&range.start..&range.end)?,
        };
        while fresh.len() < count && cursor.advance()? {
            let (key, _) = cursor
                .row()
                .ok_or_else(|| corrupt("missing row in the message table"))?;
            let seq = trailing_seq(key).ok_or_else(|| corrupt("malformed message key"))?;
            let row = step.wants_bodies.then(|| cursor.value_bytes()).flatten();
            let message = row.map(|row| StoredMessage::decode(seq, row));
            fresh.push((seq, message.transpose()?));
        }
        Ok(fresh)
    }

    /// Adds a visible message to the ready index, so that receives can find it regardless of the
    /// cursor's position.
    pub(super) fn insert_ready<T: Txn>(
        &mut self,
        step: &mut Step<'_, T>,
        key: (u64, u64),
        lane: u32,
    ) {
        let lane = Bytes::copy_from_slice(&lane.to_be_bytes());
        self.ready
            .insert(step.txn, self.keys, &mut self.row.ready_floor, key, lane);
    }

    /// Adds a message to the delay index, where it stays until it is due.
    pub(super) fn insert_delayed<T: Txn>(
        &mut self,
        step: &mut Step<'_, T>,
        due_ms: u64,
        seq: u64,
        tenant: u32,
    ) {
        let tenant = match tenant {
            0 => Bytes::new(),
            tenant => Bytes::copy_from_slice(&tenant.to_be_bytes()),
        };
        let (index, floor) = if due_ms < SCHEDULED {
            (&mut self.delays, &mut self.row.delay_floor)
        } else {
            let floor = &mut self.row.schedule_floor;
            if *floor == 0 {
                *floor = u64::MAX;
            }
            (&mut self.scheduled_messages, floor)
        };
        index.insert(step.txn, self.keys, floor, (due_ms, seq), tenant);
        self.row.last_indexed_seq = seq;
    }
}
