//! The sequence numbers of a gateway's session with one shard.
//!
//! A sequence number is *open* from the time its command is proposed until its outcome is no longer
//! needed. The gateway acknowledges closed numbers to the shard. The shard then discards their
//! outcomes and rejects any delayed command that uses one of those numbers.

use std::collections::BTreeSet;
use std::ops::Bound::{Excluded, Unbounded};
use std::sync::Arc;

use parking_lot::Mutex;
use squorum_proto::queue::NumberRange;

/// Maximum number of ranges in one acknowledgement. Any remaining ranges are sent in later
/// acknowledgements.
const RANGES_MAX: usize = 512;

#[derive(Debug)]
pub(crate) struct SequenceNumbers {
    pub(crate) session: u64,
    next: u64,
    open: BTreeSet<u64>,
    /// The open numbers that are directly followed by closed numbers that the shard may not have
    /// seen acknowledged. Tracking ranges this way ensures that there are never more ranges to send
    /// than open numbers, however many acknowledgements are lost.
    due: BTreeSet<u64>,
    /// The last element of `due` that was sent. The next acknowledgement resumes after it, so no
    /// range is starved when they do not all fit in one acknowledgement.
    cursor: u64,
}

/// The closed sequence numbers that a batch acknowledges.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Acknowledgement {
    pub(crate) below: u64,
    pub(crate) ranges: Vec<NumberRange>,
}

impl SequenceNumbers {
    pub(crate) fn new(session: u64) -> SequenceNumbers {
        SequenceNumbers {
            session,
            next: 1,
            open: BTreeSet::new(),
            due: BTreeSet::new(),
            cursor: 0,
        }
    }

    pub(crate) fn open(&mut self) -> u64 {
        let number = self.next;
        self.next += 1;
        self.open.insert(number);
        number
    }

    pub(crate) fn close(&mut self, number: u64) {
        if !self.open.remove(&number) {
            return;
        }
        // The closed numbers that followed `number` now extend the range after the previous open
        // number. If there is no previous open number, the `below` watermark covers them.
        self.due.remove(&number);
        if let Some(&before) = self.open.range(..number).next_back() {
            self.due.insert(before);
        }
    }

    /// Returns `true` if no command has been proposed yet.
    pub(crate) fn is_new(&self) -> bool {
        self.next == 1
    }

    /// Returns the acknowledgement for the next batch. It consists of the lowest open number and
    /// the ranges that still need to be sent.
    pub(crate) fn acknowledgement(&mut self) -> Acknowledgement {
        let below = self.open.first().copied().unwrap_or(self.next);
        let following = self.due.range((Excluded(self.cursor), Unbounded));
        let rotated = following.chain(self.due.range(..=self.cursor));
        let sent: Vec<u64> = rotated.take(RANGES_MAX).copied().collect();
        self.cursor = sent.last().copied().unwrap_or(0);
        let mut ranges: Vec<_> = sent
            .iter()
            .filter_map(|it| self.closed_after(*it))
            .collect();
        ranges.sort_unstable_by_key(|range| range.first);
        Acknowledgement { below, ranges }
    }

    /// Records that the shard has received `acknowledgement`. A range is sent again if its batch
    /// was lost or if the range has grown since it was sent.
    pub(crate) fn acknowledged(&mut self, acknowledgement: &Acknowledgement) {
        for range in &acknowledgement.ranges {
            let before = range.first - 1;
            if self.closed_after(before) == Some(*range) {
                self.due.remove(&before);
            }
        }
    }

    /// Returns the range of closed numbers between the open number `number` and the next open
    /// number.
    fn closed_after(&self, number: u64) -> Option<NumberRange> {
        let mut following = self.open.range((Excluded(number), Unbounded));
        let first = number + 1;
        let last = following.next().copied().unwrap_or(self.next) - 1;
        (first <= last && self.open.contains(&number)).then_some(NumberRange { first, last })
    }
}

/// A sequence number whose outcome is still needed. Dropping it closes the number.
#[derive(Debug)]
pub(crate) struct OpenNumber {
    pub(crate) number: u64,
    pub(crate) numbers: Arc<Mutex<SequenceNumbers>>,
}

impl Drop for OpenNumber {
    fn drop(&mut self) {
        self.numbers.lock().close(self.number);
    }
}

#[cfg(test)]
mod tests;
