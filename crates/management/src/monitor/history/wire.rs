//! Converts the history to and from the pages in which it is copied between nodes.

use std::ops::Bound;

use squorum_proto::gateway::{QueueHistory, ReadHistoryResponse, RecordedSeries};
use squorum_types::{QueueId, Timestamp};

use super::ring::{Ring, VALUES};
use super::{FINE_QUEUES_MAX, History, QUEUES_MAX, SLOTS, Sample, Series};

/// Number of queues in a page, which keeps the page below 4 MiB.
const PAGE_LENGTH: usize = 250;
pub(in crate::monitor) const PAGES_MAX: usize = QUEUES_MAX.div_ceil(PAGE_LENGTH);

impl History {
    pub(in crate::monitor) fn page(&self, after: Option<QueueId>) -> ReadHistoryResponse {
        let start = after.map_or(Bound::Unbounded, Bound::Excluded);
        let queues = self
            .coarse
            .range((start, Bound::Unbounded))
            .take(PAGE_LENGTH);
        let queues = queues.map(|(queue, coarse)| QueueHistory {
            queue: queue.0,
            coarse: Some(coarse.to_proto()),
            fine: self.fine.get(queue).map(Ring::to_proto),
        });
        let mut page = ReadHistoryResponse {
            queues: queues.collect(),
            ..ReadHistoryResponse::default()
        };
        if after.is_none() {
            page.recorded_slots = self.recorded.iter().copied().collect();
            page.totals = Some(self.totals.to_proto());
        }
        page
    }

    /// Creates a history without any queues. Returns `None` if the page is not a first page.
    pub(in crate::monitor) fn from_first_page(page: &ReadHistoryResponse) -> Option<History> {
        let totals = Ring::from_proto(page.totals.as_ref()?);
        let is_recent = |slot: &u64| {
            totals
                .last_slot()
                .checked_sub(*slot)
                .is_some_and(|age| age < SLOTS as u64)
        };
        Some(History {
            recorded: page
                .recorded_slots
                .iter()
                .copied()
                .filter(is_recent)
                .collect(),
            copied_slot: Some(totals.last_slot()),
            totals,
            ..History::default()
        })
    }

    pub(in crate::monitor) fn add_page(&mut self, page: &ReadHistoryResponse) {
        for QueueHistory {
            queue,
            coarse,
            fine,
        } in page.queues.iter().take(PAGE_LENGTH)
        {
            let Some(coarse) = coarse else { continue };
            self.coarse
                .insert(QueueId(*queue), Ring::from_proto(coarse));
            if let Some(fine) = fine.as_ref().filter(|_| self.fine.len() < FINE_QUEUES_MAX) {
                self.fine.insert(QueueId(*queue), Ring::from_proto(fine));
            }
        }
    }
}

impl Series {
    pub(in crate::monitor) fn to_proto(&self) -> RecordedSeries {
        let recorded = self.samples.iter().flatten();
        RecordedSeries {
            start_ms: self.start.0,
            step_seconds: self.step_seconds,
            is_recorded: self.samples.iter().map(Option::is_some).collect(),
            values: recorded.flat_map(|sample| sample.values()).collect(),
        }
    }

    pub(in crate::monitor) fn from_proto(series: &RecordedSeries) -> Series {
        let mut values = series.values.as_chunks::<VALUES>().0.iter();
        let mut next = || values.next().copied().map(Sample::from_values);
        let samples = series.is_recorded.iter().take(SLOTS);
        Series {
            start: Timestamp(series.start_ms),
            step_seconds: series.step_seconds,
            samples: samples
                .map(|is_recorded| is_recorded.then(&mut next).flatten())
                .collect(),
        }
    }
}
