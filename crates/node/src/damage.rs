//! Tracks the known damage on this node's disk, and the progress of its scrubber.

use std::collections::BTreeMap;
use std::sync::atomic::AtomicBool;
use std::time::Duration;

use bytes::Bytes;
use parking_lot::Mutex;
use squorum_cluster::LocalRow;
use squorum_proto::backup::DamagedMessage;
use squorum_proto::cluster::{ScrubRecord, ScrubReport};
use squorum_queue::shard_range;
use squorum_store::{StateStore, StoreError};
use squorum_types::{ShardId, Timestamp};
use tokio::sync::{Notify, watch};
use tokio::time::Instant;

/// Maximum number of stubs that are tracked. A pass tries to repair the others too.
const STUBS_MAX: usize = 10_000;
const SAVED_STUBS_MAX: usize = 1_000;
const PASS_INTERVAL_MS: u64 = 6 * 60 * 60 * 1000;
const RETRY_DELAY: Duration = Duration::from_secs(1);
/// A lost message is checked regularly too, because it may be deleted or become readable again.
const RETRY_DELAY_IF_LOST: Duration = Duration::from_secs(3);

/// The result of an attempt to repair a stub.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum RepairOutcome {
    /// The row has been deleted, moved or repaired in the meantime.
    NoStub,
    Repaired,
    /// A replica that is further ahead no longer has the row, so this one will remove it too.
    Superseded,
    /// A replica that may have the body did not respond, or has not applied the message yet.
    Unanswered,
    /// Every replica has a damaged copy.
    Lost,
}

#[derive(Debug)]
pub struct Damage {
    state: Mutex<State>,
    /// The record that was written last. The lock keeps the writes in order.
    saved: Mutex<ScrubRecord>,
    /// Whether a receive through this node has ever met a stub, on any replica.
    pub(crate) has_received_stub: AtomicBool,
    /// Wakes the repairer.
    pub(crate) found: Notify,
    /// The damage because of which the node should rebuild itself, once that is safe.
    pub rebuild: watch::Sender<Option<String>>,
}

#[derive(Debug, Default)]
struct State {
    stubs: BTreeMap<Bytes, KnownStub>,
    /// The counters and the progress. The fields that describe `stubs` are not kept up to date.
    report: ScrubReport,
    position: Bytes,
    /// Number of times that the node has learned that it may have stubs that are not in `stubs`.
    doubts: u64,
    /// The value that `doubts` had when the last complete pass started.
    settled_doubts: u64,
}

#[derive(Debug)]
struct KnownStub {
    due_at: Instant,
    /// The result of the last attempt to repair it.
    outcome: Option<RepairOutcome>,
    message: Option<DamagedMessage>,
}

impl KnownStub {
    fn new() -> KnownStub {
        KnownStub {
            due_at: Instant::now(),
            outcome: None,
            message: None,
        }
    }
}

/// The reasons for a pass, as they were when it started.
#[derive(Clone, Debug)]
pub(crate) struct PassStart {
    pub(crate) position: Bytes,
    request: u64,
    doubts: u64,
}

impl State {
    /// Asks all members for a pass, unless one is already pending.
    fn request_pass_unless_pending(&mut self) {
        let report = &mut self.report;
        report.requested_pass = report.requested_pass.max(report.completed_pass + 1);
    }

    fn track(&mut self, key: Bytes) -> Option<&mut KnownStub> {
        if !self.stubs.contains_key(&key) {
            if self.stubs.len() >= STUBS_MAX {
                self.report.has_uncounted_messages = true;
                return None;
            }
            self.request_pass_unless_pending();
        }
        Some(self.stubs.entry(key).or_insert_with(KnownStub::new))
    }
}

impl Damage {
    /// `lacks_bodies` tells whether the store has found a missing body file.
    pub fn open(store: &StateStore, lacks_bodies: bool) -> Result<Damage, StoreError> {
        let record: ScrubRecord = LocalRow::Scrub.read(store)?.unwrap_or_default();
        let stubs = record
            .stubs
            .iter()
            .map(|key| (key.clone(), KnownStub::new()));
        let state = State {
            stubs: stubs.collect(),
            report: ScrubReport {
                requested_pass: record.completed_pass,
                completed_pass: record.completed_pass,
                completed_at_ms: record.completed_at_ms,
                ..ScrubReport::default()
            },
            position: record.position.clone(),
            doubts: u64::from(record.has_damage || lacks_bodies),
            ..State::default()
        };
        Ok(Damage {
            state: Mutex::new(state),
            saved: Mutex::new(record),
            has_received_stub: AtomicBool::new(false),
            found: Notify::new(),
            rebuild: watch::Sender::new(None),
        })
    }

    /// Writes the progress if it has changed. It becomes durable at the next flush.
    pub(crate) fn save(&self, store: &StateStore) -> Result<(), StoreError> {
        let mut saved = self.saved.lock();
        let record = self.record();
        if *saved != record {
            LocalRow::Scrub.write(store, &record)?;
            *saved = record;
        }
        Ok(())
    }

    pub(crate) fn is_saved(&self) -> bool {
        let saved = self.saved.try_lock();
        saved.is_some_and(|saved| *saved == self.record())
    }

    fn record(&self) -> ScrubRecord {
        let state = self.state.lock();
        ScrubRecord {
            completed_pass: state.report.completed_pass,
            completed_at_ms: state.report.completed_at_ms,
            position: state.position.clone(),
            stubs: state.stubs.keys().take(SAVED_STUBS_MAX).cloned().collect(),
            has_damage: !state.stubs.is_empty()
                || state.doubts > state.settled_doubts
                || !state.report.store_damage.is_empty(),
        }
    }

    /// Records that the row at `key` holds a stub.
    pub(crate) fn add_stub(&self, key: Bytes) {
        self.state.lock().track(key);
        self.found.notify_one();
    }

    /// Records that the node has stubs whose keys only a pass can find.
    pub(crate) fn add_unknown_stubs(&self) {
        let mut state = self.state.lock();
        state.doubts += 1;
        state.request_pass_unless_pending();
    }

    /// Records the result of an attempt to repair a stub. `message` is `None` if its queue is gone.
    pub(crate) fn settle(
        &self,
        key: Bytes,
        outcome: RepairOutcome,
        message: Option<DamagedMessage>,
    ) {
        let mut state = self.state.lock();
        if outcome == RepairOutcome::Repaired {
            state.report.repaired_messages += 1;
            state.request_pass_unless_pending();
        }
        if matches!(outcome, RepairOutcome::Repaired | RepairOutcome::NoStub) {
            state.stubs.remove(&key);
            if state.stubs.is_empty() && std::mem::take(&mut state.report.has_uncounted_messages) {
                state.doubts += 1;
            }
            return;
        }
        let Some(known) = state.track(key) else {
            return;
        };
        let is_lost = outcome == RepairOutcome::Lost;
        if let Some(it) = message
            .as_ref()
            .filter(|_| is_lost && known.outcome != Some(outcome))
        {
            tracing::error!(
                queue = it.queue_arn,
                message_id = it.id,
                "every copy of a message is damaged"
            );
        }
        let delay = if is_lost {
            RETRY_DELAY_IF_LOST
        } else {
            RETRY_DELAY
        };
        known.due_at = Instant::now() + delay;
        known.outcome = Some(outcome);
        let message = message.filter(|_| outcome != RepairOutcome::Superseded);
        known.message = message.map(|message| DamagedMessage { is_lost, ..message });
        self.found.notify_one();
    }

    /// Returns the keys of the stubs whose next attempt is due, or `None` if there are no stubs.
    pub(crate) fn due_stubs(&self, count_max: usize) -> Option<Vec<Bytes>> {
        let (state, now) = (self.state.lock(), Instant::now());
        let mut due = Vec::from_iter(state.stubs.iter().filter(|(_, it)| it.due_at <= now));
        due.sort_by_key(|(_, it)| it.due_at);
        let keys = due.into_iter().take(count_max).map(|(key, _)| key.clone());
        (!state.stubs.is_empty()).then(|| keys.collect())
    }

    /// Returns the keys of the known stubs, in order.
    pub fn stubs(&self) -> Vec<Bytes> {
        self.state.lock().stubs.keys().cloned().collect()
    }

    /// Returns the keys of a shard's stubs, and whether the node may have others.
    pub(crate) fn stubs_of(&self, shard: ShardId) -> (Vec<Bytes>, bool) {
        let state = self.state.lock();
        let keys = state.stubs.range(shard_range(shard)).map(|it| it.0.clone());
        let has_doubts = state.doubts > state.settled_doubts;
        (
            keys.collect(),
            has_doubts || state.report.has_uncounted_messages,
        )
    }

    /// Takes up the highest request number that another member has reported.
    pub fn observe_request(&self, number: u64) {
        let report = &mut self.state.lock().report;
        report.requested_pass = report.requested_pass.max(number);
    }

    /// Asks all members for a pass that starts after this call. Returns the request's number.
    pub fn request_pass(&self) -> u64 {
        let report = &mut self.state.lock().report;
        report.requested_pass += 1;
        report.requested_pass
    }

    /// Starts a pass if one is due.
    pub(crate) fn begin_pass(&self, now: Timestamp) -> Option<PassStart> {
        let mut state = self.state.lock();
        let report = &state.report;
        let is_due = report.requested_pass > report.completed_pass
            || state.doubts > state.settled_doubts
            || report.completed_at_ms == 0
            || report.completed_at_ms.abs_diff(now.0) >= PASS_INTERVAL_MS;
        state.report.percent = is_due.then_some(0);
        is_due.then(|| PassStart {
            position: state.position.clone(),
            request: state.report.requested_pass,
            doubts: state.doubts,
        })
    }

    pub(crate) fn advance_pass(&self, bytes: u64, percent: u32) {
        let report = &mut self.state.lock().report;
        report.scrubbed_bytes += bytes;
        report.percent = Some(percent);
    }

    pub(crate) fn count_repairs(&self, count: u64) {
        self.state.lock().report.repaired_messages += count;
    }

    /// Sets the key at which a pass starts after a restart, so that restarts starve no range.
    pub(crate) fn set_position(&self, position: Bytes) {
        self.state.lock().position = position;
    }

    pub(crate) fn abandon_pass(&self) {
        self.state.lock().report.percent = None;
    }

    pub(crate) fn complete_pass(&self, start: &PassStart, now: Timestamp) {
        let mut state = self.state.lock();
        state.settled_doubts = start.doubts;
        state.report.completed_pass = start.request;
        state.report.completed_at_ms = now.0.max(1);
        state.report.percent = None;
    }

    /// Sets or clears the damage that only a rebuild can repair.
    pub(crate) fn set_store_damage(&self, damage: Option<String>) {
        self.state.lock().report.store_damage = damage.unwrap_or_default();
    }

    pub fn store_damage(&self) -> Option<String> {
        let damage = self.state.lock().report.store_damage.clone();
        (!damage.is_empty()).then_some(damage)
    }

    /// Returns the report, apart from the fields that describe the log.
    pub fn report(&self, messages_max: usize) -> ScrubReport {
        let state = self.state.lock();
        let stubs = state.stubs.values();
        let messages = stubs.clone().filter_map(|it| it.message.as_ref());
        let unresolved =
            stubs.filter(|it| matches!(it.outcome, None | Some(RepairOutcome::Unanswered)));
        ScrubReport {
            unresolved_messages: unresolved.count() as u32,
            damaged_message_count: messages.clone().count() as u32,
            damaged_messages: messages.take(messages_max).cloned().collect(),
            ..state.report.clone()
        }
    }
}
