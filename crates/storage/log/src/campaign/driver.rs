//! Runs the crash test for one random seed. A run repeatedly opens the log, submits random
//! operations and simulates a crash.

use super::model::{Action, Model};
use super::oracle::Oracle;
use super::stats::Stats;
use super::workload;
use crate::sim::{Fault, SimDisk};
use crate::{GroupId, Log, LogError, OpenError, Options, Stepper};
use squorum_types::Random;

pub(super) const DIRECTORY: &str = "/log";

pub(super) struct Driver {
    pub(super) random: Random,
    pub(super) disk: SimDisk,
    pub(super) options: Options,
    pub(super) oracle: Oracle,
    /// Actions that were lost in the last crash and may be resubmitted unchanged.
    to_repeat: Vec<Action>,
    /// Committed log IDs that will be written with the next batch.
    committed: std::collections::BTreeMap<GroupId, crate::LogId>,
    /// Whether any operation has been submitted since the last step.
    has_submitted: bool,
    /// Whether batches are so small that one step of the writer may leave operations in the queue.
    /// We don't save committed log IDs in this mode, because the model cannot predict which batch
    /// would include them.
    has_small_batches: bool,
    /// Whether the disk occasionally fills up.
    ///
    /// While a batch is waiting for disk space, newer operations stay in the queue. The test only
    /// allows for leftover operations when `has_small_batches` is set, so this flag is never
    /// enabled without that one.
    has_small_disk: bool,
    /// Whether to corrupt synced data as well.
    corrupts_data: bool,
    /// Whether the marker that followed the last batch has survived in the page cache.
    pub(super) has_last_marker: bool,
    /// The number of actions that were acknowledged before the last batch.
    pub(super) sealed_actions: usize,
    pub(super) stats: Stats,
}

fn segment_bytes(random: &mut Random) -> u64 {
    [8 << 10, 16 << 10, 64 << 10][random.below(3) as usize]
}

impl Driver {
    pub(super) fn new(seed: u64, corrupts_data: bool) -> Driver {
        let mut random = Random::new(seed);
        let has_small_batches = random.percent(30);
        let mut options = Options {
            segment_bytes: segment_bytes(&mut random),
            spare_segments: random.below(4) as usize,
            tail_bytes: random.below(16 << 10) as usize,
            index_interval_bytes: 1 + random.below(4 << 10),
            ..Options::default()
        };
        if has_small_batches {
            options.batch_bytes = 1 + random.below(4_000) as usize;
        }
        Driver {
            corrupts_data,
            has_last_marker: false,
            sealed_actions: 0,
            has_small_batches,
            has_small_disk: has_small_batches && random.percent(50),
            disk: SimDisk::new(random.next_u64()),
            random,
            options,
            oracle: Oracle::new(),
            to_repeat: Vec::new(),
            committed: Default::default(),
            has_submitted: false,
            stats: Stats::default(),
        }
    }

    pub(super) fn run(mut self) -> Result<Stats, String> {
        for _ in 0..3 + self.random.below(5) {
            if self.random.percent(20) {
                self.options.segment_bytes = segment_bytes(&mut self.random);
            }
            if let Some((log, stepper)) = self.open()? {
                self.work(log, stepper)?;
            }
            self.oracle.check_completions()?;
            self.crash();
            for _ in 0..self.random.below(4) {
                if !self.corrupts_data {
                    break;
                }
                self.damage()?;
            }
        }
        self.stats.operations = self.disk.operations();
        Ok(self.stats)
    }

    fn fault(&mut self, within: u64) {
        let fault = match self.random.below(4) {
            0 => Fault::Io,
            1 => Fault::NoSpace,
            _ => Fault::PowerCut,
        };
        let after = self.random.below(within);
        self.disk.fault_after(after, fault);
    }

    /// Randomly sets the disk's free space to unlimited, zero or a small amount.
    fn change_free_space(&mut self) {
        let bytes = match self.random.below(3) {
            0 => u64::MAX,
            1 => self.disk.used_bytes(),
            _ => self.disk.used_bytes() + self.random.below(3 * self.options.segment_bytes),
        };
        self.disk.set_capacity(bytes);
    }

    /// Opens the log, possibly with an injected fault, and checks the recovered state against the
    /// oracle.
    fn open(&mut self) -> Result<Option<(Log, Stepper)>, String> {
        if self.has_small_disk {
            self.change_free_space();
        }
        let is_full = self.disk.is_full();
        let faulty = self.random.percent(30);
        if faulty {
            self.fault(40);
        }
        match Log::open_stepped(self.disk.boot(), DIRECTORY, self.options.clone()) {
            Ok(opened) => {
                self.disk.clear_faults();
                if !self.disk.is_powered() {
                    return Ok(None);
                }
                opened.0.enable_seals();
                (self.has_last_marker, self.sealed_actions) = (true, 0);
                self.stats.opens += 1;
                self.stats.opens_on_full_disk += u64::from(is_full);
                let observed = Model::observe(&opened.0, 1 + self.random.below(8_000) as usize)?;
                let acknowledged = self.oracle.acknowledged();
                let k = self.oracle.survivors(&observed, acknowledged)?;
                self.stats.torn_actions += (k - acknowledged) as u64;
                self.to_repeat = self.oracle.recovered(k);
                self.stats.lost_actions += self.to_repeat.len() as u64;
                Ok(Some(opened))
            }
            // Opening only requires free space if the log is new or damaged.
            Err(OpenError::Io { source, .. })
                if faulty
                    || (self.stats.opens == 0 || self.corrupts_data)
                        && source.kind() == std::io::ErrorKind::StorageFull =>
            {
                self.stats.opens_failed_by_faults += 1;
                Ok(None)
            }
            Err(error) => Err(format!("could not open an undamaged log: {error}")),
        }
    }

    fn crash(&mut self) {
        self.committed.clear();
        self.has_submitted = false;
        self.disk.set_capacity(u64::MAX);
        if !self.disk.is_powered() || self.random.percent(60) {
            self.disk.power_cut();
            self.has_last_marker = false;
            self.stats.power_cuts += 1;
        } else {
            self.disk.kill();
            self.stats.kills += 1;
        }
    }

    /// Submits a random number of random operations, stopping early if a fault occurs.
    fn work(&mut self, log: Log, mut stepper: Stepper) -> Result<(), String> {
        self.repeat(&log)?;
        if self.random.percent(70) {
            self.fault(300);
        }
        let segments = log.health().segments;
        for _ in 0..self.random.below(60) {
            for _ in 0..self.random.below(6) {
                let payload_max = self.options.payload_bytes_max() as u64;
                let actions = workload::operation(&mut self.random, &self.oracle.now, payload_max);
                self.submit(&log, actions)?;
            }
            if self.has_small_disk && self.random.percent(20) {
                self.change_free_space();
            }
            if self.random.percent(80) {
                self.step(&mut stepper);
            }
            if self.random.percent(10) {
                self.sync_marker(&mut stepper, &log);
            }
            if !self.disk.is_powered() && log.health().failure.is_none() {
                return Ok(());
            }
            if log.health().failure.is_some() {
                self.stats.poisoned += 1;
                self.has_last_marker = false;
                return self.check_poisoned(&log, &mut stepper);
            }
            if self.random.percent(5) {
                self.check_reads(&log)?;
            }
        }
        self.stats.freed_segments += u64::from(log.health().segments < segments);
        // Sometimes shut down cleanly.
        if self.random.percent(30) {
            self.disk.set_capacity(u64::MAX);
            self.step(&mut stepper);
            while stepper.step() {}
            self.sync_marker(&mut stepper, &log);
        }
        Ok(())
    }

    fn submit(&mut self, log: &Log, actions: Vec<Action>) -> Result<(), String> {
        let mut entries = Vec::new();
        let mut result = Ok(());
        for action in actions {
            if let Action::Committed(group, id) = action {
                if self.has_small_batches {
                    continue;
                }
                log.save_committed(group, id);
                self.committed.insert(group, id);
                continue;
            }
            self.oracle.submit(action.clone());
            self.has_submitted = true;
            self.stats.actions += 1;
            let is_marked = matches!(action, Action::Vote(..) | Action::Forget(..));
            let done = self.oracle.completion(is_marked);
            match action {
                Action::Append(group, entry) => entries.push((group, entry)),
                Action::Vote(group, vote) => result = log.save_vote(group, vote, done),
                Action::TruncateAfter(group, kept) => {
                    result = log.truncate_after(group, kept, done)
                }
                Action::Purge(group, upto) => result = log.purge(group, upto, done),
                Action::Forget(group, tombstone) => {
                    self.committed.remove(&group);
                    self.stats.forgotten_groups += 1;
                    result = log.forget(group, tombstone, done);
                }
                Action::Committed(..) => {}
            }
        }
        if let Some((group, _)) = entries.first() {
            let group = *group;
            let entries = entries.into_iter().map(|(_, entry)| entry).collect();
            result = log.append(group, entries, self.oracle.completion(false));
        }
        result.map_err(|error| format!("the log rejected an operation: {error}"))
    }

    /// Resubmits the operations that were lost in a crash, as a Raft leader would. This writes
    /// identical bytes at the same offsets as before, which is the case in which recovery is most
    /// likely to mistake stale records for valid ones.
    fn repeat(&mut self, log: &Log) -> Result<(), String> {
        let lost = std::mem::take(&mut self.to_repeat);
        if lost.is_empty() || self.random.percent(40) {
            return Ok(());
        }
        let count = self.random.below(lost.len() as u64 + 1) as usize;
        for action in lost.into_iter().take(count) {
            if let Action::Append(_, entry) = &action
                && entry.payload.len() > self.options.payload_bytes_max()
            {
                break;
            }
            self.stats.repeated_actions += 1;
            self.submit(log, vec![action])?;
        }
        Ok(())
    }

    fn step(&mut self, stepper: &mut Stepper) {
        // The log writes the committed log IDs at the end of each batch, so the model has to apply
        // them in the same order.
        let pending_commits = std::mem::take(&mut self.committed);
        if !std::mem::take(&mut self.has_submitted) && !self.has_small_batches {
            self.committed = pending_commits;
            return;
        }
        let acknowledged = self.oracle.acknowledged();
        for (group, id) in pending_commits {
            self.oracle.submit(Action::Committed(group, id));
        }
        if !stepper.step() && stepper.is_out_of_space() {
            self.stats.waits_for_space += 1;
            // If the failure came from an injected fault, retry. Such a fault only fires once, so
            // the second attempt can succeed.
            if !self.has_small_disk {
                stepper.step();
            }
        }
        if self.oracle.acknowledged() > acknowledged {
            self.sealed_actions = acknowledged;
        }
        self.stats.acknowledged += (self.oracle.acknowledged() - acknowledged) as u64;
    }

    fn sync_marker(&mut self, stepper: &mut Stepper, log: &Log) {
        stepper.sync_marker();
        if log.health().failure.is_none() && self.disk.is_powered() {
            self.oracle.marked();
        }
    }

    /// Checks that reads return exactly the submitted state, whether they are served from memory or
    /// from disk.
    fn check_reads(&mut self, log: &Log) -> Result<(), String> {
        self.disk.clear_faults();
        let observed = Model::observe(log, 1 + self.random.below(8_000) as usize)?;
        let mut expected = self.oracle.now.clone();
        for (group, id) in &self.committed {
            expected.apply(&Action::Committed(*group, *id));
        }
        if observed != expected.clone().without_empty_groups() {
            return Err(format!("read {observed:#?}\nsubmitted {expected:#?}"));
        }
        if self.random.percent(50) {
            self.fault(300);
        }
        Ok(())
    }

    fn check_poisoned(&mut self, log: &Log, stepper: &mut Stepper) -> Result<(), String> {
        let acknowledged = self.oracle.acknowledged();
        let vote = bytes::Bytes::from_static(b"too late");
        match log.save_vote(GroupId(0), vote, Box::new(|_| {})) {
            Err(LogError::Poisoned { .. }) => {}
            other => return Err(format!("a poisoned log returned {other:?}")),
        }
        stepper.step();
        stepper.sync_marker();
        if self.oracle.acknowledged() != acknowledged {
            return Err("a poisoned log acknowledged an operation".to_owned());
        }
        Ok(())
    }
}
