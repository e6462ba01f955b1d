//! Determines how a member in standby affects disk admission control.
//!
//! A member enters standby when unrelated files fill its disk. It does not store new messages in
//! that state, but it will need space for them later, when it catches up. We therefore calculate
//! how much usable space the member would have at that point, assuming that the unrelated files
//! have been removed.

use std::sync::atomic::{AtomicBool, Ordering};

use parking_lot::Mutex;
use squorum_proto::cluster::SpaceReport;

/// Tracks whether this node is in standby. It is updated by the background worker that monitors the
/// disk.
#[derive(Debug, Default)]
pub struct Standby {
    is_on: AtomicBool,
    report: Mutex<Option<SpaceReport>>,
}

impl Standby {
    pub fn is_on(&self) -> bool {
        self.is_on.load(Ordering::Relaxed)
    }

    pub fn report(&self) -> Option<SpaceReport> {
        self.report.lock().clone()
    }

    pub fn set(&self, report: SpaceReport) {
        self.is_on.store(report.is_standby, Ordering::Relaxed);
        *self.report.lock() = Some(report);
    }
}
