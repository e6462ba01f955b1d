//! Lets the messages of a move task overtake those whose destination cannot take them.
//!
//! A task normally takes the message that a receive would get. If that message must wait, the task
//! searches the delivery rows, which name the source of each dead letter, in sequence order. The
//! search changes nothing about the messages that it passes. It also never ends a task, so a message
//! that it misses still moves when it becomes the first one.
//!
//! Each destination has its own position, so a destination that takes only a few messages at a time
//! does not cause the same rows to be read again and again.
//!
//! In a FIFO queue, the messages of one group must reach each destination in order. A message may
//! therefore move only if it is the head of its group, or if the search has left no earlier message
//! for the same destination behind.

use std::collections::{BTreeMap, BTreeSet};
use std::ops::Range;

use bytes::Bytes;
use squorum_proto::queue::{
    DeliveryRow, MoveDestination, MoveMessages, MoveProgress, MoveStep, TransferTarget,
};
use squorum_store::{Cursor, StoreError, Txn, View};

use super::moving::{origin_of, route_of};
use super::{Candidate, Partition};
use crate::keys::trailing_seq;
use crate::rows::{self, corrupt};
use crate::step::Step;

/// Number of delivery rows that the search reads at a time.
const PAGE_ROWS: usize = 64;

/// The destinations of one move command, as the command changes them.
#[derive(Debug)]
pub(crate) struct Destinations {
    by_queue: BTreeMap<u64, MoveDestination>,
    /// The destinations whose messages the search is looking for.
    searching: BTreeSet<u64>,
    pub(super) blocked_queue: u64,
}

impl Destinations {
    /// Returns `None` if the command's destinations do not match its routes.
    pub(crate) fn new(command: &MoveMessages) -> Option<Destinations> {
        let by_queue = BTreeMap::from_iter(command.destinations.iter().map(|it| (it.queue, *it)));
        let targets = command.routes.iter().flat_map(|route| &route.target);
        let queues = BTreeSet::from_iter(targets.map(|target| target.queue));
        let is_valid = by_queue.is_empty()
            || (by_queue.len() == command.destinations.len() && by_queue.keys().eq(&queues));
        is_valid.then_some(Destinations {
            by_queue,
            searching: BTreeSet::new(),
            blocked_queue: 0,
        })
    }

    pub(crate) fn into_outcome(self, progress: MoveProgress) -> MoveStep {
        MoveStep {
            progress: Some(progress),
            destinations: self.by_queue.into_values().collect(),
            blocked_queue: self.blocked_queue,
        }
    }

    /// Reserves the space for one message. Returns `false` if the target cannot take it.
    pub(super) fn take_space<T>(&mut self, step: &Step<'_, T>, target: &TransferTarget) -> bool {
        let Some(destination) = self.by_queue.get_mut(&target.queue) else {
            return true;
        };
        let fits = destination.space > 0 && !step.is_outbox_full([target]);
        destination.space -= u32::from(fits);
        fits
    }

    /// Starts over for each destination whose last search left messages behind.
    fn begin_search(&mut self, end_seq: u64) {
        for destination in self.by_queue.values_mut().filter(|it| it.space > 0) {
            if destination.has_skipped && destination.next_seq >= end_seq {
                (destination.next_seq, destination.has_skipped) = (0, false);
            }
            self.searching.insert(destination.queue);
        }
    }

    /// Returns the lowest sequence number that the search still has to examine.
    fn next_seq(&self) -> Option<u64> {
        let searching = self.searching.iter();
        searching.map(|queue| self.by_queue[queue].next_seq).min()
    }

    fn advance_to(&mut self, seq: u64) {
        for destination in self.by_queue.values_mut() {
            if self.searching.contains(&destination.queue) {
                destination.next_seq = destination.next_seq.max(seq);
            }
        }
    }

    fn update(&mut self, queue: u64, change: impl FnOnce(&mut MoveDestination)) {
        self.by_queue.entry(queue).and_modify(change);
    }
}

impl Partition {
    /// Moves up to `count` messages from behind one whose destination cannot take it.
    pub(super) fn overtake<T: Txn>(
        &mut self,
        step: &mut Step<'_, T>,
        command: &MoveMessages,
        count: u32,
        destinations: &mut Destinations,
    ) -> Result<(), StoreError> {
        // A route for all origins also covers messages without a delivery row, which the search
        // cannot see. An expired message must be removed instead of being moved.
        if command.routes.iter().any(|route| route.origin == 0) || step.may_be_expired {
            return Ok(());
        }
        let MoveProgress { left, end_seq, .. } = self.row.move_progress.unwrap_or_default();
        let (mut count, mut budget) = (left.min(count.into()), step.limits.step_budget);
        destinations.begin_search(end_seq);
        while budget > 0
            && let Some(first_seq) = destinations.next_seq().filter(|seq| *seq < end_seq)
        {
            let wanted = budget.min(PAGE_ROWS);
            budget -= wanted;
            let page = self.delivery_rows(step.txn, first_seq..end_seq, wanted)?;
            let last = page.get(wanted - 1);
            let next_seq = last.map_or(end_seq, |(seq, _)| seq + 1);
            for (seq, delivery) in page {
                if !self.examine(step, command, (seq, delivery), &mut count, destinations)? {
                    destinations.advance_to(seq);
                    return Ok(());
                }
            }
            destinations.advance_to(next_seq);
        }
        Ok(())
    }

    /// Moves a message if it may overtake. Returns `false` if the search must stop at it.
    fn examine<T: Txn>(
        &mut self,
        step: &mut Step<'_, T>,
        command: &MoveMessages,
        (seq, delivery): (u64, DeliveryRow),
        count: &mut u64,
        destinations: &mut Destinations,
    ) -> Result<bool, StoreError> {
        let fifo = step.settings.fifo;
        let is_visible = delivery.deadline_ms == 0 && (!fifo || seq < self.row.mature_seq);
        let candidate = Candidate {
            tenant: delivery.tenant,
            group_id: delivery.group_id.clone(),
            delivery: Some(delivery.clone()),
            ..Candidate::fresh(seq, delivery.lane)
        };
        let origin = origin_of(&candidate);
        let Some(target) = route_of(origin, &command.routes) else {
            // The source may have been recreated, in which case its route leads to one of the known
            // destinations. The search must not get ahead of the message until that is settled.
            let stops = origin != 0 && destinations.next_seq().is_some_and(|next| next <= seq);
            if stops && is_visible {
                self.report_unrouted(step, &candidate)?;
            }
            return Ok(!stops);
        };
        let (queue, destination) = (target.queue, destinations.by_queue[&target.queue]);
        if !destinations.searching.contains(&queue) || seq < destination.next_seq {
            return Ok(true);
        }
        let may_be_behind = fifo && destination.has_skipped;
        if !is_visible || (may_be_behind && self.group(step, &delivery.group_id)?.head_seq != seq) {
            destinations.update(queue, |it| it.has_skipped = true);
        } else if *count == 0 || !step.has_move_budget() {
            return Ok(false);
        } else if destinations.take_space(step, target) {
            self.copy_to_outbox(step, &candidate, target, command.task)?;
            self.remove_received(step, seq, delivery)?;
            self.count_move();
            *count -= 1;
        } else {
            destinations.update(queue, |it| it.next_seq = seq);
            destinations.searching.remove(&queue);
        }
        Ok(true)
    }

    /// Returns the first `count` delivery rows in a range of sequence numbers.
    fn delivery_rows<V: View>(
        &self,
        view: &V,
        seqs: Range<u64>,
        count: usize,
    ) -> Result<Vec<(u64, DeliveryRow)>, StoreError> {
        let (start, end) = (self.keys.delivery(seqs.start), self.keys.delivery(seqs.end));
        let (mut cursor, mut page) = (view.scan(&start..&end)?, Vec::new());
        while page.len() < count
            && let Some((key, row)) = cursor.next()?
        {
            let seq = trailing_seq(key).ok_or_else(|| corrupt("malformed delivery key"))?;
            page.push((seq, rows::decode(Bytes::copy_from_slice(row))?));
        }
        Ok(page)
    }
}
