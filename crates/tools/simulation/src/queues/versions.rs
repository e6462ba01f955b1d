//! Chooses which version each machine runs, in order to simulate rolling upgrades and rollbacks
//! while other faults are being injected.

use std::collections::BTreeMap;
use std::sync::Arc;

use parking_lot::Mutex;
use squorum_types::{FEATURE_LEVEL, Random};

/// The feature level of the previous version.
const OLDER: u32 = FEATURE_LEVEL - 1;

/// The versions running on the machines. Clones share the same state.
#[derive(Clone, Debug)]
pub(super) struct Versions {
    inner: Arc<Mutex<Inner>>,
}

#[derive(Debug)]
struct Inner {
    random: Random,
    /// The feature level of the binary on each machine that has started.
    levels: BTreeMap<usize, u32>,
    /// Number of machines that bootstrap the cluster.
    bootstrap_nodes: usize,
    /// Whether the cluster is bootstrapped with the previous version.
    starts_with_old_version: bool,
    /// Whether rollbacks have been disabled, so that every process starts with the new version.
    is_settled: bool,
    changes: u64,
    finished: u64,
}

impl Versions {
    pub(super) fn new(
        starts_with_old_version: bool,
        bootstrap_nodes: usize,
        seed: u64,
    ) -> Versions {
        let inner = Inner {
            random: Random::new(seed),
            levels: BTreeMap::new(),
            bootstrap_nodes,
            starts_with_old_version,
            is_settled: !starts_with_old_version,
            changes: 0,
            finished: 0,
        };
        Versions {
            inner: Arc::new(Mutex::new(inner)),
        }
    }

    /// Chooses the version for a process that is starting on `machine`, and returns its feature
    /// level.
    pub(super) fn start(&self, machine: usize) -> u32 {
        let mut inner = self.inner.lock();
        let before = inner.levels.get(&machine).copied();
        let level = match before {
            _ if inner.is_settled => FEATURE_LEVEL,
            None => OLDER,
            // Upgrades are twice as likely as rollbacks.
            Some(_) if inner.random.once_in(3) => OLDER,
            Some(_) => FEATURE_LEVEL,
        };
        inner.changes += u64::from(before.is_some_and(|before| before != level));
        inner.levels.insert(machine, level);
        level
    }

    /// Returns `true` if an upgrade is in progress.
    pub(super) fn is_upgrading(&self) -> bool {
        let inner = self.inner.lock();
        inner.starts_with_old_version && inner.finished == 0
    }

    /// Disables rollbacks if every machine is running the new version. Returns whether rollbacks
    /// are now disabled.
    pub(super) fn settle_if_new(&self) -> bool {
        let mut inner = self.inner.lock();
        let new = inner.levels.values().filter(|it| **it == FEATURE_LEVEL);
        inner.is_settled |= new.count() == inner.bootstrap_nodes;
        inner.is_settled
    }

    /// Disables rollbacks and returns the machines that are still running the previous version.
    pub(super) fn settle(&self) -> Vec<usize> {
        self.inner.lock().is_settled = true;
        self.older()
    }

    /// Returns the machines that are running the previous version.
    pub(super) fn older(&self) -> Vec<usize> {
        let inner = self.inner.lock();
        let older = inner.levels.iter().filter(|(_, level)| **level == OLDER);
        older.map(|(machine, _)| *machine).collect()
    }

    /// Records that the cluster has raised its feature level.
    pub(super) fn finish(&self) {
        self.inner.lock().finished += 1;
    }

    pub(super) fn stats(&self) -> [(&'static str, u64); 2] {
        let inner = self.inner.lock();
        [
            ("version changes", inner.changes),
            ("finished upgrades", inner.finished),
        ]
    }
}
