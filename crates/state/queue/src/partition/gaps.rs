//! Gaps in a partition's sequence numbers.
//!
//! Sequence numbers are normally consecutive, so the head and the maturity watermark advance one
//! number at a time. A restore raises the floor for new numbers by trillions, and both have to jump
//! over the resulting gap.

use squorum_store::{Cursor, StoreError, View};

use super::Partition;
use crate::keys::{INDEXED_LANE, ORDINARY_LANE, trailing_seq};
use crate::rows::corrupt;
use crate::step::Step;

/// After this many consecutive missing messages below the floor, we scan for the next message. A
/// scan costs more than a lookup, and shorter runs are usually just deleted messages.
const MISSES_BEFORE_SCAN: usize = 256;

impl Partition {
    /// Raises the next sequence number to `floor`, along with the positions that had reached it.
    pub(super) fn raise_to_floor(&mut self, floor: u64) {
        let row = &mut self.row;
        if row.next_seq >= floor {
            return;
        }
        for position in [&mut row.head_seq, &mut row.cursor_seq, &mut row.mature_seq] {
            if *position == row.next_seq {
                *position = floor;
            }
        }
        row.next_seq = floor;
    }

    /// Returns the sequence number to try after the message `seq` turned out to be missing.
    /// `misses` is the number of consecutive missing messages, including this one.
    pub(super) fn after_missing<T: View>(
        &self,
        step: &Step<'_, T>,
        seq: u64,
        misses: usize,
    ) -> Result<u64, StoreError> {
        let is_long_run = misses >= MISSES_BEFORE_SCAN.min(step.limits.step_budget);
        if !is_long_run || seq >= step.seq_floor() {
            return Ok(seq + 1);
        }
        let mut next = self.row.next_seq;
        for lane in [ORDINARY_LANE, INDEXED_LANE] {
            let range = self.keys.messages_in(lane, seq..next);
            if let Some((key, _)) = step.txn.scan_keys(&range.start..&range.end)?.next()? {
                next = trailing_seq(key).ok_or_else(|| corrupt("malformed message key"))?;
            }
        }
        Ok(next)
    }
}
