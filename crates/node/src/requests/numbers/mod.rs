//! Tracks the sequence numbers that a gateway assigns to its commands for one shard.
//!
//! A sequence number is *open* from the time its command is proposed until the command's outcome is
//! no longer needed. After that, the number is *closed*. The gateway reports closed numbers to the
//! shard in an acknowledgement. The shard then discards the outcomes for those numbers, and rejects
//! any delayed command that uses one of them.

use std::collections::BTreeSet;
use std::ops::Bound::{Excluded, Unbounded};
use std::sync::Arc;

use parking_lot::Mutex;
use squorum_proto::queue::NumberRange;
use tokio::sync::watch;

/// Maximum number of ranges in one acknowledgement. Any remaining ranges are sent in later
/// acknowledgements.
const RANGES_MAX: usize = 512;

/// Exists for as long as the shard may have to be told about a receive.
pub(crate) type Unsettled = watch::Receiver<()>;

#[derive(Debug)]
pub(crate) struct SequenceNumbers {
    pub(crate) session: u64,
    next: u64,
    open: BTreeSet<u64>,
    /// The ranges of closed sequence numbers that we still need to acknowledge to the shard. Each
    /// range is identified by the open number that comes just before it.
    ///
    /// Since each open number identifies at most one range, the size of this set is bounded by the
    /// count of open numbers, no matter how many acknowledgements are lost.
    due: BTreeSet<u64>,
    /// The position in `due` at which the previous acknowledgement stopped. An acknowledgement can
    /// only hold a limited number of ranges, so the next one resumes from here. This ensures that
    /// every range is eventually sent.
    cursor: u64,
}

/// Tells the shard which sequence numbers the gateway has finished with, so that their outcomes can
/// be discarded.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Acknowledgement {
    pub(crate) below: u64,
    pub(crate) ranges: Vec<NumberRange>,
}

impl Acknowledgement {
    /// Returns `true` if some closed numbers may not have fit.
    pub(crate) fn is_partial(&self) -> bool {
        self.ranges.len() >= RANGES_MAX
    }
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
        // Closing this number merges the closed ranges on either side of it. The merged range is
        // identified by the open number that precedes it. If there is no such number, we do not
        // need to track the range, because the `below` field of the next acknowledgement covers it.
        self.due.remove(&number);
        if let Some(&before) = self.open.range(..number).next_back() {
            self.due.insert(before);
        }
    }

    /// Builds the acknowledgement to send with the next batch. It covers all numbers below the
    /// lowest open number, as well as any higher ranges of closed numbers that the shard is not
    /// known to have received.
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

    /// Records that the shard has received `acknowledgement`, so that its ranges are not sent
    /// again. However, a range that has grown since it was sent still has to be sent again, as do
    /// the ranges in a batch that was lost.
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
    /// Present if the command is a receive.
    pub(crate) unsettled: Option<Unsettled>,
}

impl Drop for OpenNumber {
    fn drop(&mut self) {
        self.numbers.lock().close(self.number);
    }
}

#[cfg(test)]
mod tests;
