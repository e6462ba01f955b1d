//! Turns machines off until further notice. Healing the faults does not restart them.

use super::World;
use super::fault::NodeNumber;
use crate::machine::CrashKind;
use crate::trace::event;

/// The restart time of a machine that is turned off.
pub(super) const NEVER_MS: u64 = u64::MAX;

impl World {
    /// Keeps a machine off from the beginning. Call this before the first step.
    pub fn reserve(&mut self, node: NodeNumber) {
        self.sim.crash(self.names[node]);
        self.down[node] = Some(NEVER_MS);
    }

    pub fn power_off(&mut self, node: NodeNumber, crash_kind: CrashKind) {
        let name = self.names[node];
        event!(self.trace, self.now_ms(), "turning off {name}");
        self.end(node, crash_kind, 0);
        self.down[node] = Some(NEVER_MS);
    }

    pub fn power_on(&mut self, node: NodeNumber) {
        if self.down[node].is_some() {
            self.start(node);
        }
    }

    /// Erases the disk of a machine that is down.
    pub fn erase_disk(&mut self, node: NodeNumber) {
        self.machines[node].lose_disk();
        self.fault_counts.lost_disk();
    }

    /// Returns `true` from the time that faults are planned until they are healed.
    pub fn has_planned_faults(&self) -> bool {
        self.is_planned
    }

    /// Returns `true` if a fault may affect a machine that is turned on, or a link.
    pub fn has_active_faults(&self) -> bool {
        let mut down = self.down.iter().flatten();
        self.links.has_faults()
            || self.disks.has_faults()
            || down.any(|until_ms| *until_ms != NEVER_MS)
            || self.machines.iter().any(|it| it.clock.has_offset())
    }
}
