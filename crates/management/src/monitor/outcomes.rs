//! The last hour of every topic and function.
//!
//! Each node keeps the counts of its own work in memory, and a reader adds up those of all members. The
//! number of subjects is limited like that of the metrics, and a busy one takes 11 KB.

use std::collections::{BTreeMap, VecDeque};

use squorum_functions::{PushHost, Subject};
use squorum_proto::gateway::{OutcomeQuery, OutcomeSample, ReadTrafficRequest};
use squorum_types::Timestamp;

use super::Monitor;
use super::history::FINE_STEP_MS;

const SLOTS: u64 = 360;
const SLOTS_PER_MINUTE: u64 = 60_000 / FINE_STEP_MS;
/// Every member has recorded a slot this long after its end.
const RECORDING_MS: u64 = 500;

/// The numbers of published, delivered, filtered, failed, dead-lettered and dropped messages.
pub type OutcomeCounts = [u64; 6];

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct OutcomeSeries {
    pub start: Timestamp,
    pub step_seconds: u64,
    pub samples: Vec<OutcomeCounts>,
}

/// The recent counts of this node, keyed by the ARN of the topic or the name of the function.
#[derive(Debug, Default)]
pub(super) struct OutcomeLog {
    subjects: BTreeMap<String, SubjectLog>,
    first_complete_slot: Option<u64>,
}

#[derive(Debug, Default)]
struct SubjectLog {
    totals: OutcomeCounts,
    /// The slots in which anything happened, oldest first.
    slots: VecDeque<(u64, [u32; 6])>,
}

impl OutcomeLog {
    /// Attributes the growth of the totals since the previous call to `slot`.
    fn record(&mut self, slot: u64, totals: BTreeMap<String, OutcomeCounts>) {
        // The slot in progress may lack the work of the previous process.
        self.first_complete_slot.get_or_insert(slot + 2);
        for (subject, totals) in totals {
            let log = self.subjects.entry(subject).or_default();
            let old = std::mem::replace(&mut log.totals, totals);
            let is_recent = |it: u64| slot.checked_sub(it).is_some_and(|age| age < SLOTS);
            log.slots.retain(|(it, _)| is_recent(*it));
            if totals != old {
                let growth = |index: usize| totals[index].saturating_sub(old[index]) as u32;
                log.slots.push_back((slot, std::array::from_fn(growth)));
            }
        }
    }

    pub(super) fn read(&self, query: &OutcomeQuery) -> Vec<OutcomeSample> {
        let subjects = self.subjects.iter();
        let subjects = subjects.filter(|it| query.subject.is_empty() || *it.0 == query.subject);
        let samples = subjects.flat_map(|(subject, log)| {
            let slots = log.slots.iter().filter(|it| it.0 >= query.first_slot);
            slots.map(|(slot, counts)| OutcomeSample {
                subject: subject.clone(),
                slot: *slot,
                counts: counts.to_vec(),
            })
        });
        // A sample without a subject tells the reader when this node started.
        let start = self.first_complete_slot.map(|slot| OutcomeSample {
            slot,
            ..OutcomeSample::default()
        });
        samples.chain(start).collect()
    }
}

impl Monitor {
    /// Records the slot that has just ended. `totals` has the counts of this node's publishes.
    pub(super) fn record_outcomes(&self, mut totals: BTreeMap<String, OutcomeCounts>) {
        for (subject, it) in self.node.gateway().push_activity().metrics() {
            if let Subject::Function(name) | Subject::Topic(name) = subject {
                let counters = [
                    &it.delivered,
                    &it.filtered_out,
                    &it.failed,
                    &it.dead_letters,
                    &it.dropped,
                ];
                let sums = totals.entry(name).or_default();
                add(&mut sums[1..], counters.map(|counter| counter.get()));
            }
        }
        let slot = self.node.meta.wall().0 / FINE_STEP_MS;
        self.outcomes.lock().record(slot.saturating_sub(1), totals);
    }

    /// Returns the last hour of a topic or a function.
    pub async fn outcome_history(&self, subject: &str) -> OutcomeSeries {
        let (first, found) = self.collect_outcomes(subject, SLOTS).await;
        let mut samples = vec![OutcomeCounts::default(); SLOTS as usize];
        for sample in found {
            add(&mut samples[(sample.slot - first) as usize], sample.counts);
        }
        OutcomeSeries {
            start: Timestamp(first * FINE_STEP_MS),
            step_seconds: FINE_STEP_MS / 1_000,
            samples,
        }
    }

    /// Returns the last minute of every topic and function that was used in that time.
    pub async fn outcomes_last_minute(&self) -> BTreeMap<String, OutcomeCounts> {
        let mut sums = BTreeMap::<_, OutcomeCounts>::new();
        for sample in self.collect_outcomes("", SLOTS_PER_MINUTE).await.1 {
            add(sums.entry(sample.subject).or_default(), sample.counts);
        }
        sums
    }

    /// Returns the last time in the past hour at which a member started or stopped responding. The
    /// outcomes before that time may lack that member's share.
    pub async fn outcomes_complete_since(&self) -> Option<Timestamp> {
        let (view, now) = (&self.node.view, self.node.meta.wall());
        let responses = self.ask_members(|_| request("", u64::MAX)).await;
        let times = responses.into_iter().map(|(node, report)| match report {
            Some(report) => (report.outcomes.last()).map_or(0, |it| it.slot * FINE_STEP_MS),
            None => now.0.saturating_sub(view.silence(node).as_millis() as u64),
        });
        let latest = Timestamp(times.max()?.min(now.0));
        (now.ms_since(latest) < SLOTS * FINE_STEP_MS).then_some(latest)
    }

    /// Returns the first of the last `count` complete slots, and the members' samples for those slots.
    async fn collect_outcomes(&self, subject: &str, count: u64) -> (u64, Vec<OutcomeSample>) {
        let end = self.node.meta.wall().0.saturating_sub(RECORDING_MS) / FINE_STEP_MS;
        let slots = end.saturating_sub(count)..end;
        let responses = self.ask_members(|_| request(subject, slots.start)).await;
        let samples = responses
            .into_iter()
            .filter_map(|it| it.1)
            .flat_map(|it| it.outcomes);
        (
            slots.start,
            samples.filter(|it| slots.contains(&it.slot)).collect(),
        )
    }
}

fn request(subject: &str, first_slot: u64) -> ReadTrafficRequest {
    ReadTrafficRequest {
        // An older member ignores the query, and then has little to send.
        changed_within_ms: Some(0),
        queue: None,
        outcomes: Some(OutcomeQuery {
            subject: subject.to_owned(),
            first_slot,
        }),
    }
}

fn add(sums: &mut [u64], counts: impl IntoIterator<Item = impl Into<u64>>) {
    for (sum, count) in sums.iter_mut().zip(counts) {
        *sum += count.into();
    }
}
