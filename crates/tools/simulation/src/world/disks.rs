//! Tracks the active disk faults and their end times.

use std::collections::BTreeMap;

use super::fault::{DiskFaultKind, NodeNumber};
use crate::machine::Machine;

#[derive(Debug, Default)]
pub(super) struct Disks {
    slow: BTreeMap<NodeNumber, u64>,
    full: BTreeMap<NodeNumber, u64>,
}

impl Disks {
    pub(super) fn has_faults(&self) -> bool {
        !self.slow.is_empty() || !self.full.is_empty()
    }

    /// Starts a fault on a machine's disk. Returns `false` if the disk already has a fault of the
    /// same type.
    pub(super) fn begin(&mut self, machine: &Machine, kind: DiskFaultKind, until_ms: u64) -> bool {
        let active = match kind {
            DiskFaultKind::Slow { .. } => &mut self.slow,
            DiskFaultKind::Full { .. } => &mut self.full,
        };
        if active.contains_key(&machine.number()) {
            return false;
        }
        active.insert(machine.number(), until_ms);
        match kind {
            DiskFaultKind::Slow { sync_ms } => machine.slow_syncs(sync_ms),
            DiskFaultKind::Full { usable_bytes } => machine.fill_disk(usable_bytes),
        }
        true
    }

    /// Heals the faults that have expired.
    pub(super) fn end(&mut self, machines: &[Machine], now_ms: u64) {
        for (node, _) in self.slow.extract_if(.., |_, until_ms| *until_ms <= now_ms) {
            machines[node].slow_syncs(0);
        }
        for (node, _) in self.full.extract_if(.., |_, until_ms| *until_ms <= now_ms) {
            machines[node].clear_disk();
        }
    }
}
