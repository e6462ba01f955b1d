//! Notices that time did something that timers do not know of.

use parking_lot::Mutex;
use tokio::sync::watch;
use tokio::time::Instant;

/// The median may change by so much because of how clocks are read.
const READING_ERROR_MS_MAX: u64 = 100;

#[derive(Debug, Default)]
pub(super) struct Jumps {
    last: Mutex<Look>,
    count: watch::Sender<u64>,
}

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
struct Look {
    woke_at: Option<Instant>,
    /// How far the wall clock was ahead of the steady one, if that was known.
    wall_ahead_ms: Option<i64>,
}

impl Jumps {
    pub(super) fn watch(&self) -> watch::Receiver<u64> {
        self.count.subscribe()
    }

    /// How the clocks are now, and when the machine woke up last.
    pub(super) fn look(&self, woke_at: Option<Instant>, wall_ahead_ms: Option<i64>) {
        let look = Look {
            woke_at,
            wall_ahead_ms,
        };
        let last = std::mem::replace(&mut *self.last.lock(), look);
        if last.jumped_to(look) {
            self.count.send_modify(|count| *count += 1);
        }
    }
}

impl Look {
    fn jumped_to(self, next: Look) -> bool {
        let stepped = match (self.wall_ahead_ms, next.wall_ahead_ms) {
            (Some(last_ms), Some(next_ms)) => last_ms.abs_diff(next_ms) > READING_ERROR_MS_MAX,
            (last, next) => last != next,
        };
        stepped || self.woke_at != next.woke_at
    }
}
