//! Disk admission while a member is in standby.
//!
//! Such a member does not store new messages now, but it must have room for them later. It therefore
//! counts with the room that it would have without the other files on its disk.

use std::sync::atomic::{AtomicBool, Ordering};

use parking_lot::Mutex;
use squorum_proto::cluster::SpaceReport;

/// This node's own state, as the disk keeper last found it.
#[derive(Debug, Default)]
pub(crate) struct Standby {
    is_on: AtomicBool,
    report: Mutex<Option<SpaceReport>>,
}

impl Standby {
    pub(crate) fn is_on(&self) -> bool {
        self.is_on.load(Ordering::Relaxed)
    }

    pub(crate) fn report(&self) -> Option<SpaceReport> {
        *self.report.lock()
    }

    pub(crate) fn set(&self, report: SpaceReport) {
        self.is_on.store(report.is_standby, Ordering::Relaxed);
        *self.report.lock() = Some(report);
    }
}

/// Returns the room that `member` will have after catching up with `all` live members, or `None` if it
/// is not in standby.
pub(super) fn future_room(member: &SpaceReport, all: &[SpaceReport]) -> Option<u64> {
    let replicating = all.iter().filter(|report| !report.is_standby);
    let state_bytes = replicating.map(|report| report.state_bytes).max();
    let usable_bytes = member
        .state_bytes_max
        .saturating_sub(state_bytes.unwrap_or(member.state_bytes));
    member.is_standby.then_some(usable_bytes)
}
