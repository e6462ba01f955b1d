use squorum_log::sim::Fault as DiskFault;
use squorum_store::memory::{Fault as StoreFault, Operation};

use super::Machine;

/// The disk operation during which a machine loses power.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum PowerCutPoint {
    /// The power fails while the write-ahead log is accessing the disk. `operations` is the number
    /// of disk operations that are allowed to complete first.
    Log { operations: u64 },
    /// The power fails during a state store operation, either just before or just after the
    /// operation takes effect.
    Store {
        operation: Operation,
        after: u32,
        takes_effect: bool,
    },
}

impl Machine {
    /// Schedules a power cut. If no process is running, the power cut affects the next process.
    pub fn cut_power_at(&self, cut_point: PowerCutPoint) {
        let mut inner = self.inner.lock();
        match cut_point {
            PowerCutPoint::Log { operations } => {
                inner.disk.fault_after(operations, DiskFault::PowerCut)
            }
            PowerCutPoint::Store {
                operation,
                after,
                takes_effect,
            } => {
                inner.store.base().inject(StoreFault {
                    operation,
                    after,
                    takes_effect,
                });
                inner.is_store_cut_pending = true;
            }
        }
    }

    /// Cancels a power cut scheduled by [`cut_power_at`](Self::cut_power_at).
    pub fn cancel_power_cut(&self) {
        let mut inner = self.inner.lock();
        inner.disk.clear_faults();
        inner.store.base().clear_fault();
        inner.is_store_cut_pending = false;
    }

    /// Returns `false` if no process is running or if a scheduled power cut has occurred.
    pub fn is_powered(&self) -> bool {
        let inner = self.inner.lock();
        let has_triggered = inner.is_store_cut_pending && !inner.store.base().has_fault();
        inner.disk.is_powered() && !has_triggered
    }
}
