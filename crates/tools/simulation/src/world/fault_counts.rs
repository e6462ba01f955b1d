use super::fault::{DiskFaultKind, LinkFault};
use crate::machine::CrashKind;

/// The number of faults of each type that were injected in a run.
#[derive(Debug, Default)]
pub(super) struct FaultCounts {
    kills: u64,
    power_cuts: u64,
    power_cuts_within_operations: u64,
    cluster_crashes: u64,
    cuts: u64,
    one_way_cuts: u64,
    holds: u64,
    slow_links: u64,
    slow_disks: u64,
    full_disks: u64,
    clock_steps: u64,
    lost_disks: u64,
    copies: u64,
}

impl FaultCounts {
    pub(super) fn crash_kind(&mut self, crash_kind: CrashKind) {
        match crash_kind {
            CrashKind::Kill => self.kills += 1,
            CrashKind::PowerCut => self.power_cuts += 1,
        }
    }

    pub(super) fn power_cut_within_operation(&mut self) {
        self.power_cuts_within_operations += 1;
    }

    pub(super) fn cluster_crash(&mut self) {
        self.cluster_crashes += 1;
    }

    pub(super) fn link_fault(&mut self, kind: LinkFault) {
        let count = match kind {
            LinkFault::Cut => &mut self.cuts,
            LinkFault::CutTo | LinkFault::CutFrom => &mut self.one_way_cuts,
            LinkFault::Hold => &mut self.holds,
            LinkFault::Slow { .. } => &mut self.slow_links,
        };
        *count += 1;
    }

    pub(super) fn disk_fault(&mut self, kind: DiskFaultKind) {
        match kind {
            DiskFaultKind::Slow { .. } => self.slow_disks += 1,
            DiskFaultKind::Full { .. } => self.full_disks += 1,
        }
    }

    pub(super) fn clock_step(&mut self) {
        self.clock_steps += 1;
    }

    pub(super) fn lost_disk(&mut self) {
        self.lost_disks += 1;
    }

    pub(super) fn lost_disks(&self) -> u64 {
        self.lost_disks
    }

    pub(super) fn copy(&mut self) {
        self.copies += 1;
    }

    pub(super) fn copies(&self) -> u64 {
        self.copies
    }

    /// Returns the counts for the statistics report. This covers only the types of fault that are
    /// injected in both the consensus and the queue simulations.
    pub(super) fn stats(&self) -> [(&'static str, u64); 11] {
        [
            ("kills", self.kills),
            ("power cuts", self.power_cuts),
            (
                "power cuts within operations",
                self.power_cuts_within_operations,
            ),
            ("cluster crashes", self.cluster_crashes),
            ("cut links", self.cuts),
            ("one-way cuts", self.one_way_cuts),
            ("held links", self.holds),
            ("slow links", self.slow_links),
            ("slow disks", self.slow_disks),
            ("full disks", self.full_disks),
            ("clock steps", self.clock_steps),
        ]
    }
}
