//! The last hour of every queue, kept in memory.
//!
//! Time is divided into *slots* of ten seconds. Every queue that has had messages during the last
//! hour has one sample per minute, which takes 1.7 KB. The busiest queues and those with problems
//! also have one sample per slot, which takes 10 KB. The limits add up to less than 24 MiB.

mod ring;
mod wire;

use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet, HashMap};

use squorum_types::{QueueId, Timestamp};

pub use self::ring::Sample;
use self::ring::{Ring, saturate};
pub(super) use self::wire::PAGES_MAX;
use super::QueueOverview;
use super::members::Flow;

pub(super) const FINE_STEP_MS: u64 = 10_000;
const SLOTS: usize = 360;
const MINUTES: usize = 60;
const SLOTS_PER_MINUTE: u64 = (SLOTS / MINUTES) as u64;
const QUEUES_MAX: usize = 12_000;
const FINE_QUEUES_MAX: usize = 256;
/// In the contest for fine samples, a problem is worth this many messages per minute.
const PROBLEM_WEIGHT: u64 = 600;

/// Consecutive samples. A sample is `None` if this node recorded nothing at that time.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Series {
    pub start: Timestamp,
    pub step_seconds: u64,
    pub samples: Vec<Option<Sample>>,
}

#[derive(Debug, Default, PartialEq, Eq)]
pub(super) struct History {
    /// The slots of the last hour for which samples were taken.
    recorded: BTreeSet<u64>,
    /// The last slot that was copied from another member. That member has counted the traffic of
    /// all nodes up to this slot.
    copied_slot: Option<u64>,
    totals: Ring<SLOTS>,
    coarse: BTreeMap<QueueId, Ring<MINUTES>>,
    /// Every queue in this map is also in `coarse`.
    fine: BTreeMap<QueueId, Ring<SLOTS>>,
}

impl History {
    /// Returns the number of slots for which samples were taken.
    pub(super) fn len(&self) -> usize {
        self.recorded.len()
    }

    /// Records a sample of every queue. `flows` covers the time since the previous call.
    pub(super) fn record(
        &mut self,
        at: Timestamp,
        queues: &[QueueOverview],
        flows: &HashMap<QueueId, Flow>,
    ) {
        let slot = at.0 / FINE_STEP_MS;
        let last = self.recorded.last().copied().unwrap_or(slot);
        if slot + 1 < last {
            // The wall clock was set back, so the samples would appear to be in the future.
            *self = History::default();
        }
        let (slot, elapsed_slots) = (
            slot.max(self.totals.last_slot()),
            slot.saturating_sub(last).max(1),
        );
        let minute = slot / SLOTS_PER_MINUTE;
        self.forget_before(slot);
        let flows = (self.copied_slot != Some(slot)).then_some(flows);
        let (mut totals, mut contenders) = (Sample::default(), Vec::new());
        for queue in queues {
            let id = queue.queue.id;
            let flow = flows.and_then(|flows| flows.get(&id));
            let sample = sample_of(queue, flow).scaled(1, elapsed_slots);
            totals.add(sample);
            let is_idle = sample == Sample::default();
            if !is_idle && self.coarse.len() < QUEUES_MAX {
                self.coarse.entry(id).or_default();
            }
            let Some(coarse) = self.coarse.get_mut(&id) else {
                continue;
            };
            // An idle queue is not written to, so that its samples eventually become old enough to
            // be dropped.
            if !is_idle || coarse.last_slot() == minute {
                coarse.set(minute, sample.with_traffic_of(coarse.get(minute)));
            }
            let weight =
                queue.messages_last_minute() + PROBLEM_WEIGHT * queue.problems.len() as u64;
            contenders.push((Reverse((weight, self.fine.contains_key(&id))), id, sample));
        }
        if contenders.len() > FINE_QUEUES_MAX {
            contenders.select_nth_unstable_by_key(FINE_QUEUES_MAX, |(rank, id, _)| (*rank, *id));
            contenders.truncate(FINE_QUEUES_MAX);
        }
        let mut previous = std::mem::take(&mut self.fine);
        for (_, id, sample) in contenders {
            let mut fine = previous
                .remove(&id)
                .unwrap_or_else(|| self.refine(id, minute));
            fine.set(slot, sample.with_traffic_of(fine.get(slot)));
            self.fine.insert(id, fine);
        }
        self.totals
            .set(slot, totals.with_traffic_of(self.totals.get(slot)));
        self.recorded.insert(slot);
    }

    /// Returns the samples of a queue, or of all queues together if `queue` is `None`.
    pub(super) fn series(&self, queue: Option<QueueId>) -> Series {
        let (Some(&first), Some(&last)) = (self.recorded.first(), self.recorded.last()) else {
            return Series {
                start: Timestamp(0),
                step_seconds: FINE_STEP_MS / 1_000,
                samples: Vec::new(),
            };
        };
        let fine = queue.map_or(Some(&self.totals), |queue| self.fine.get(&queue));
        if let (None, Some(coarse)) = (fine, queue.and_then(|queue| self.coarse.get(&queue))) {
            let last = last / SLOTS_PER_MINUTE;
            let first = (first / SLOTS_PER_MINUTE).max(last.saturating_sub(MINUTES as u64 - 1));
            let sample = |minute| match self.slots_in(minute).count() as u64 {
                0 => None,
                slots => Some(coarse.get(minute).scaled(SLOTS_PER_MINUTE, slots)),
            };
            return Series {
                start: Timestamp(first * SLOTS_PER_MINUTE * FINE_STEP_MS),
                step_seconds: SLOTS_PER_MINUTE * FINE_STEP_MS / 1_000,
                samples: (first..=last).map(sample).collect(),
            };
        }
        let sample = |slot| fine.map(|ring| ring.get(slot)).unwrap_or_default();
        let samples =
            (first..=last).map(|slot| self.recorded.contains(&slot).then(|| sample(slot)));
        Series {
            start: Timestamp(first * FINE_STEP_MS),
            step_seconds: FINE_STEP_MS / 1_000,
            samples: samples.collect(),
        }
    }

    fn forget_before(&mut self, slot: u64) {
        let first = slot.saturating_sub(SLOTS as u64 - 1);
        self.recorded = self.recorded.split_off(&first);
        self.coarse
            .retain(|_, ring| ring.last_slot() >= first / SLOTS_PER_MINUTE);
    }

    /// Approximates a queue's fine samples from its coarse samples before `minute`.
    fn refine(&self, queue: QueueId, minute: u64) -> Ring<SLOTS> {
        let mut fine = Ring::default();
        let Some(coarse) = self.coarse.get(&queue) else {
            return fine;
        };
        for earlier in minute.saturating_sub(MINUTES as u64)..minute {
            let sample = coarse
                .get(earlier)
                .scaled(1, self.slots_in(earlier).count() as u64);
            self.slots_in(earlier)
                .for_each(|slot| fine.set(slot, sample));
        }
        // The traffic of the current minute cannot be divided among its slots, but the queue's depth
        // has probably not changed since the previous minute.
        let depth = coarse.get(minute.saturating_sub(1)).scaled(0, 1);
        self.slots_in(minute).for_each(|slot| fine.set(slot, depth));
        fine
    }

    /// Returns the recorded slots of a minute.
    fn slots_in(&self, minute: u64) -> impl Iterator<Item = u64> {
        let first = minute * SLOTS_PER_MINUTE;
        self.recorded
            .range(first..first + SLOTS_PER_MINUTE)
            .copied()
    }
}

fn sample_of(queue: &QueueOverview, flow: Option<&Flow>) -> Sample {
    let ([sent, received, deleted], messages) = (
        flow.copied().unwrap_or_default().map(saturate),
        &queue.messages,
    );
    Sample {
        visible: saturate(messages.visible),
        in_flight: saturate(messages.in_flight),
        delayed: saturate(messages.delayed),
        oldest_age_seconds: saturate(messages.oldest_age.unwrap_or_default().as_secs()),
        sent,
        received,
        deleted,
    }
}

#[cfg(test)]
mod tests;
