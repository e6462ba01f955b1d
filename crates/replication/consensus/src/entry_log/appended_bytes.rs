use std::collections::VecDeque;

use parking_lot::Mutex;

/// Tracks the size of a group's log, so that a retention limit in bytes can be converted to a log
/// index.
///
/// We don't know the sizes of entries that were appended before the group was started, so we count
/// them as zero. This underestimates the size of the log, which means that we may retain more
/// entries than requested, but never fewer.
#[derive(Debug, Default)]
pub(crate) struct AppendedBytes(Mutex<Counts>);

#[derive(Debug, Default)]
struct Counts {
    total: u64,
    /// A sparse index of the log's size. Each mark holds a log index and the total size of the log
    /// up to and including that entry. The marks are sorted and at least [`STEP_BYTES`] apart.
    marks: VecDeque<(u64, u64)>,
}

/// We record the size of the log at most once per this many bytes. As a result, the log may exceed
/// its retention limit by this amount.
const STEP_BYTES: u64 = 64 << 10;

/// Per-entry overhead in the log, in addition to the payload.
const ENTRY_BYTES: u64 = 32;

impl AppendedBytes {
    pub(crate) fn total(&self) -> u64 {
        self.0.lock().total
    }

    /// Records that the given number of entries were appended. `last` is the index of the final
    /// entry.
    pub(crate) fn append(&self, last: u64, entries: usize, payload_bytes: usize) {
        let mut counts = self.0.lock();
        counts.total += payload_bytes as u64 + entries as u64 * ENTRY_BYTES;
        let marked = counts.marks.back().map_or(0, |(_, total)| *total);
        if counts.total - marked >= STEP_BYTES {
            let total = counts.total;
            counts.marks.push_back((last, total));
        }
    }

    /// Records that the entries after index `last` were truncated.
    pub(super) fn truncate(&self, last: Option<u64>) {
        let mut counts = self.0.lock();
        while counts
            .marks
            .back()
            .is_some_and(|(index, _)| Some(*index) > last)
        {
            counts.marks.pop_back();
        }
        counts.total = counts.marks.back().map_or(0, |(_, total)| *total);
    }

    /// Records that the entries up to and including index `upto` were purged.
    pub(super) fn purge(&self, upto: u64) {
        let mut counts = self.0.lock();
        while counts.marks.front().is_some_and(|(index, _)| *index < upto) {
            counts.marks.pop_front();
        }
    }

    /// Returns the index up to which the log can be purged while still retaining at least `bytes`
    /// bytes. The result is rounded down to the nearest mark.
    pub(crate) fn index_before_last(&self, bytes: u64) -> Option<u64> {
        let counts = self.0.lock();
        let mut marks = counts.marks.iter().rev();
        marks
            .find(|(_, total)| counts.total - total >= bytes)
            .map(|(index, _)| *index)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const ENTRY: usize = (STEP_BYTES - ENTRY_BYTES) as usize;

    #[test]
    fn byte_retention_maps_to_a_log_index() {
        let log = AppendedBytes::default();
        assert_eq!(log.index_before_last(0), None);
        for index in 1..=10 {
            log.append(index, 1, ENTRY);
        }
        assert_eq!(log.index_before_last(0), Some(10));
        assert_eq!(log.index_before_last(1), Some(9));
        assert_eq!(log.index_before_last(3 * STEP_BYTES), Some(7));
        assert_eq!(log.index_before_last(9 * STEP_BYTES), Some(1));
        assert_eq!(log.index_before_last(9 * STEP_BYTES + 1), None);

        log.purge(5);
        assert_eq!(log.index_before_last(6 * STEP_BYTES), None);
        log.truncate(Some(8));
        assert_eq!(log.index_before_last(3 * STEP_BYTES), Some(5));
        // A small entry does not create a new mark.
        log.append(9, 1, 10);
        assert_eq!(log.index_before_last(0), Some(8));
        assert_eq!(log.index_before_last(STEP_BYTES), Some(7));
        log.truncate(None);
        assert_eq!(log.index_before_last(0), None);
    }
}
