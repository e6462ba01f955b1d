//! Tracks every message in order to detect delivery errors.
//!
//! - A message is *lost* if its send was acknowledged but it was never received.
//! - A message is a *duplicate* if it is received again after its delete was acknowledged, or
//!   before its visibility timeout expired. Two cases are legitimate and are counted separately:
//!   redelivery after the timeout, and a second copy in a standard queue after a send with an
//!   unknown outcome was retried.
//! - A message is *out of order* if it is first received after a later message of its group.
//! - A message is *corrupted* if it belongs to this run but its body differs from the one sent.
//! - A message is *foreign* if it was sent by another run or another application.
//!
//! Memory use is bounded. [`MessageWindow`] has a maximum size, and the ledger tracks only as many
//! in-flight messages as the consumers hold.

use std::collections::HashMap;
use std::time::{Duration, Instant};

use crate::in_flight::InFlight;
use crate::message_window::{Mark, MessageWindow};
use crate::padding;
use crate::tag::{GROUPS_MAX, TAG_BYTES, Tag};

/// Maximum number of earlier benchmark runs whose messages we track when draining a queue. If the
/// queue holds messages from more runs than this, the extra messages are treated as if another
/// application had sent them.
const RUNS_MAX: usize = 16;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct LedgerOptions {
    /// The ID of this run, or `None` when draining messages that other runs sent.
    pub(crate) own_run: Option<u32>,
    /// Whether the run only sends, in which case individual messages are not tracked.
    pub(crate) sends_only: bool,
    pub(crate) is_fifo: bool,
    pub(crate) size: usize,
    pub(crate) visibility_timeout: Duration,
}

#[derive(Debug)]
pub(crate) struct Ledger {
    options: LedgerOptions,
    runs: HashMap<u32, RunState>,
    in_flight: InFlight,
    pub(crate) acknowledged_count: u64,
    pub(crate) received_count: u64,
    pub(crate) deleted_count: u64,
    /// Number of messages that were sent successfully but have not been deleted yet.
    pub(crate) outstanding_count: u64,
    pub(crate) duplicates: u64,
    pub(crate) resent_duplicates: u64,
    pub(crate) redelivered: u64,
    pub(crate) disordered: u64,
    pub(crate) damaged: u64,
    /// Number of messages that were sent by another run or another application.
    pub(crate) foreign: u64,
}

#[derive(Debug)]
struct RunState {
    window: MessageWindow,
    /// For each message group, the lowest message number that can still arrive in order. This is
    /// one more than the highest number received so far. The list is empty for a standard queue.
    next_by_group: Vec<u64>,
}

impl Ledger {
    pub(crate) fn new(options: LedgerOptions) -> Ledger {
        Ledger {
            options,
            runs: HashMap::new(),
            in_flight: InFlight::new(options.visibility_timeout),
            acknowledged_count: 0,
            received_count: 0,
            deleted_count: 0,
            outstanding_count: 0,
            duplicates: 0,
            resent_duplicates: 0,
            redelivered: 0,
            disordered: 0,
            damaged: 0,
            foreign: 0,
        }
    }

    pub(crate) fn acknowledge(&mut self, tag: &Tag) {
        if self.options.sends_only {
            self.acknowledged_count += 1;
            return;
        }
        let Some(run_state) = self.run_state(tag.run) else {
            return;
        };
        if run_state.window.mark(tag.number, Mark::Acknowledged) {
            let is_deleted = run_state.window.has(tag.number, Mark::Deleted);
            self.acknowledged_count += 1;
            self.outstanding_count += u64::from(!is_deleted);
        }
    }

    /// Records that a message will be sent again because the outcome of its send is unknown.
    pub(crate) fn resend(&mut self, tag: &Tag) {
        if !self.options.is_fifo
            && !self.options.sends_only
            && let Some(run_state) = self.run_state(tag.run)
        {
            run_state.window.mark(tag.number, Mark::Resent);
        }
    }

    /// Records a received message and returns its tag. Returns `None` for a message that we don't
    /// track, such as one sent by another application.
    ///
    /// `called_at` is the time at which the receive request started.
    pub(crate) fn receive(&mut self, body: &[u8], called_at: Instant, now: Instant) -> Option<Tag> {
        let own_run = self.options.own_run;
        let tag = Tag::parse(body).filter(|tag| own_run.is_none_or(|run| run == tag.run));
        let Some(tag) = tag else {
            self.foreign += 1;
            return None;
        };
        let is_fifo = self.options.is_fifo;
        let size = own_run.map_or(body.len(), |_| self.options.size);
        let is_intact = body.len() == size && padding::is_intact(&body[TAG_BYTES..]);
        let Some(run_state) = self.run_state(tag.run) else {
            self.foreign += 1;
            return None;
        };
        let is_first = run_state.window.mark(tag.number, Mark::Received);
        let is_resent = run_state.window.has(tag.number, Mark::Resent);
        let is_deleted = run_state.window.has(tag.number, Mark::Deleted);
        let is_late = is_first && is_fifo && !run_state.advance(&tag);
        self.damaged += u64::from(!is_intact);
        let key = (tag.run, tag.number);
        let is_redelivery = !is_first && self.in_flight.allows_redelivery(key, called_at, now);
        if !is_deleted {
            self.in_flight.hold(key, called_at);
        }
        if is_first {
            self.received_count += 1;
            self.disordered += u64::from(is_late);
            return Some(tag);
        }
        if is_redelivery {
            self.redelivered += 1;
        } else if is_resent {
            self.resent_duplicates += 1;
        } else {
            self.duplicates += 1;
        }
        Some(tag)
    }

    /// Records a successful delete. `tag` is `None` if the message was sent by another run or
    /// application.
    pub(crate) fn delete(&mut self, tag: Option<Tag>, now: Instant) {
        self.deleted_count += 1;
        let Some(tag) = tag else { return };
        self.in_flight.delete((tag.run, tag.number), now);
        let Some(run_state) = self.run_state(tag.run) else {
            return;
        };
        let is_acknowledged = run_state.window.has(tag.number, Mark::Acknowledged);
        if run_state.window.mark(tag.number, Mark::Deleted) && is_acknowledged {
            self.outstanding_count -= 1;
        }
    }

    /// Returns the number of messages that were never received.
    ///
    /// Normally we count the messages whose send was acknowledged but which never arrived. If
    /// another process sent the messages, we have no record of the sends, so the caller must pass
    /// the total number of messages in `expected`.
    pub(crate) fn lost(&self, expected: Option<u64>) -> u64 {
        match expected {
            Some(expected) => expected.saturating_sub(self.received_count),
            None => self
                .runs
                .values()
                .map(|run_state| run_state.window.lost())
                .sum(),
        }
    }

    fn run_state(&mut self, run: u32) -> Option<&mut RunState> {
        if self.runs.len() >= RUNS_MAX && !self.runs.contains_key(&run) {
            return None;
        }
        let tracks_sends = self.options.own_run.is_some();
        Some(self.runs.entry(run).or_insert_with(|| RunState {
            window: MessageWindow::new(tracks_sends),
            next_by_group: Vec::new(),
        }))
    }
}

impl RunState {
    /// Records that a message was received, and checks that it arrived in order. Returns `false` if
    /// a later message in the same group was received first.
    fn advance(&mut self, tag: &Tag) -> bool {
        let group = tag.group.min(GROUPS_MAX) as usize;
        if self.next_by_group.len() <= group {
            self.next_by_group.resize(group + 1, 0);
        }
        let next = &mut self.next_by_group[group];
        let is_in_order = tag.number >= *next;
        *next = (*next).max(tag.number.saturating_add(1));
        is_in_order
    }
}

#[cfg(test)]
#[path = "ledger_test.rs"]
mod tests;
