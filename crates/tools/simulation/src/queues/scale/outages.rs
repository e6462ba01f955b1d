//! Records the periods in which a shard may be unavailable.

use crate::history::{Interval, Recorder};

/// Time that the cluster may take to recover after the last fault has ended.
pub(super) const RECOVERY_MS: u64 = 4_000;

#[derive(Debug, Default)]
pub(super) struct Outages {
    is_ongoing: bool,
}

impl Outages {
    pub(super) fn observe(&mut self, is_outage: bool, now_ms: u64, recorder: &Recorder) {
        if std::mem::replace(&mut self.is_ongoing, is_outage) == is_outage {
            return;
        }
        let mut history = recorder.lock();
        match history.outages.last_mut() {
            Some(last) if !is_outage => last.ended_ms = now_ms + RECOVERY_MS,
            _ => history.outages.push(Interval {
                began_ms: now_ms,
                ended_ms: u64::MAX,
            }),
        }
    }
}
