use std::ops::Range;
use std::time::Duration;

use bytes::Bytes;
use parking_lot::Mutex;
use squorum_log::{Completion, Entry, GroupState, Log, LogError, LogId, Tombstone};
use squorum_types::GroupId;

use super::slow_disk::SlowDisk;
use crate::EntryLog;

/// A log wrapper that lets a test control when appends complete.
pub struct HeldLog {
    log: Log,
    held: Mutex<Held>,
    disk: SlowDisk,
}

#[derive(Default)]
struct Held {
    is_holding: bool,
    completions: Vec<(Completion, Result<(), LogError>)>,
}

impl HeldLog {
    pub fn new(log: Log) -> HeldLog {
        HeldLog {
            log,
            held: Mutex::default(),
            disk: SlowDisk::default(),
        }
    }

    /// Makes every subsequent sync take `sync_time`. An append needs one sync and a vote needs two.
    /// This may only be called once per log.
    pub fn slow_down(&self, sync_time: Duration) {
        self.disk.slow_down(sync_time);
    }

    /// Holds back the completions of all subsequent appends.
    pub fn hold(&self) {
        self.held.lock().is_holding = true;
    }

    /// Runs the held completions in order and stops holding new ones.
    pub fn release(&self) {
        let mut held = self.held.lock();
        held.is_holding = false;
        for (completion, result) in held.completions.drain(..) {
            completion(result);
        }
    }

    /// Fails all held appends with `error`.
    pub fn fail(&self, error: &LogError) {
        for (completion, _) in self.held.lock().completions.drain(..) {
            completion(Err(error.clone()));
        }
    }

    /// Drops the held completions without calling them, as a faulty log might.
    pub fn drop_completions(&self) {
        self.held.lock().completions.clear();
    }

    /// Returns the number of appends that are currently held.
    pub fn held(&self) -> usize {
        self.held.lock().completions.len()
    }

    fn done(held: &Mutex<Held>, completion: Completion, result: Result<(), LogError>) {
        let mut held = held.lock();
        if held.is_holding {
            held.completions.push((completion, result));
        } else {
            completion(result);
        }
    }
}

impl std::fmt::Debug for HeldLog {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("HeldLog")
            .field("held", &self.held())
            .finish_non_exhaustive()
    }
}

/// The underlying log completes each operation as usual. The wrapper then delays the caller's
/// completion while preserving the order.
impl EntryLog for std::sync::Arc<HeldLog> {
    fn append(
        &self,
        group: GroupId,
        entries: Vec<Entry>,
        completion: Completion,
    ) -> Result<(), LogError> {
        let this = std::sync::Arc::clone(self);
        let synced = move |result| HeldLog::done(&this.held, completion, result);
        let this = std::sync::Arc::clone(self);
        let done = move |result| this.disk.synced(1, move || synced(result));
        EntryLog::append(&self.log, group, entries, Box::new(done))
    }

    fn truncate_after(&self, group: GroupId, kept: Option<LogId>) -> Result<(), LogError> {
        EntryLog::truncate_after(&self.log, group, kept)
    }

    fn purge(&self, group: GroupId, upto: LogId) -> Result<(), LogError> {
        EntryLog::purge(&self.log, group, upto)
    }

    fn forget(
        &self,
        group: GroupId,
        tombstone: Tombstone,
        completion: Completion,
    ) -> Result<(), LogError> {
        EntryLog::forget(&self.log, group, tombstone, completion)
    }

    fn save_vote(
        &self,
        group: GroupId,
        vote: Bytes,
        completion: Completion,
    ) -> Result<(), LogError> {
        let this = std::sync::Arc::clone(self);
        let done = move |result| this.disk.synced(2, move || completion(result));
        EntryLog::save_vote(&self.log, group, vote, Box::new(done))
    }

    fn save_committed(&self, group: GroupId, committed: LogId) {
        EntryLog::save_committed(&self.log, group, committed);
    }

    fn read(
        &self,
        group: GroupId,
        range: Range<u64>,
        bytes_max: usize,
    ) -> Result<Vec<Entry>, LogError> {
        EntryLog::read(&self.log, group, range, bytes_max)
    }

    fn submitted(&self) -> u64 {
        self.log.submitted()
    }

    fn state(&self, group: GroupId) -> GroupState {
        EntryLog::state(&self.log, group)
    }

    fn read_blocks(&self, group: GroupId, from: u64) -> bool {
        EntryLog::read_blocks(&self.log, group, from)
    }

    fn write_blocks(&self, bytes: usize) -> bool {
        EntryLog::write_blocks(&self.log, bytes)
    }
}
