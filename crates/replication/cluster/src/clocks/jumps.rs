//! Detects when the machine resumes from suspend or the wall clock jumps. Timers use the monotonic
//! clock, so they do not account for either event.

use parking_lot::Mutex;
use tokio::sync::watch;
use tokio::time::Instant;

/// Threshold for detecting a jump in the cluster's wall clock time. Smaller changes are assumed to
/// be measurement error.
const READING_ERROR_MS_MAX: u64 = 100;

#[derive(Debug, Default)]
pub(super) struct Jumps {
    last: Mutex<Sample>,
    count: watch::Sender<u64>,
}

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
struct Sample {
    woke_at: Option<Instant>,
    /// The offset of the wall clock from the monotonic clock, if known.
    wall_ahead_ms: Option<i64>,
}

impl Jumps {
    pub(super) fn watch(&self) -> watch::Receiver<u64> {
        self.count.subscribe()
    }

    /// Records the current clock offset and the time at which the machine last resumed. Notifies
    /// watchers if either value has jumped.
    pub(super) fn sample(&self, woke_at: Option<Instant>, wall_ahead_ms: Option<i64>) {
        let sample = Sample {
            woke_at,
            wall_ahead_ms,
        };
        let last = std::mem::replace(&mut *self.last.lock(), sample);
        if last.jumped_to(sample) {
            self.count.send_modify(|count| *count += 1);
        }
    }
}

impl Sample {
    fn jumped_to(self, next: Sample) -> bool {
        let stepped = match (self.wall_ahead_ms, next.wall_ahead_ms) {
            (Some(last_ms), Some(next_ms)) => last_ms.abs_diff(next_ms) > READING_ERROR_MS_MAX,
            (last, next) => last != next,
        };
        stepped || self.woke_at != next.woke_at
    }
}
