//! Tracks the sequence numbers that a gateway assigns to its commands for one shard.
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
    /// The ranges of closed sequence numbers that we still need to acknowledge to the shard. Each
    /// range is identified by the open number that comes just before it.
    ///
    /// With this representation there are never more ranges to send than open numbers, no matter
    /// how many acknowledgements are lost.
    due: BTreeSet<u64>,
    /// The position in `due` at which the last acknowledgement stopped. The next one resumes from
    /// here, so that every range is eventually sent even if they do not all fit at once.
    cursor: u64,
}

/// Tells the shard which sequence numbers the gateway has finished with, so that their outcomes can
/// be discarded.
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
        // Closing this number joins the closed ranges on either side of it. The merged range is
        // tracked under the previous open number. If there is none, the `below` watermark already
        // covers the range.
        self.due.remove(&number);
        if let Some(&before) = self.open.range(..number).next_back() {
            self.due.insert(before);
        }
    }

    /// Returns `true` if no command has been proposed yet.
    pub(crate) fn is_new(&self) -> bool {
        self.next == 1
    }

    /// Builds the acknowledgement to send with the next batch. It covers everything below the
    /// lowest number that is still open, plus any higher ranges that the shard has not confirmed
    /// yet.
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

    /// Returns the range of closed sequence numbers that directly follows `number`, which must
    /// still be open.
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
