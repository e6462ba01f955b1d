//! The main loop of the writer thread. It uses the clock to decide when to update the marker file,
//! and is the only part of the log whose behavior depends on time.

use std::thread;
use std::time::{Duration, Instant};

use crate::shared::Shared;
use crate::stepper::{self, Stepper};

/// Delay between attempts to write while the disk is full.
const SPACE_RETRY_PAUSE: Duration = Duration::from_millis(50);

/// A guard that poisons the log if the writer thread panics, so that no caller waits forever.
struct Guard<'a>(&'a Shared);

impl Drop for Guard<'_> {
    fn drop(&mut self) {
        if thread::panicking() {
            stepper::fail(self.0, "the writer thread panicked", Vec::new());
        }
    }
}

/// Writes batches as they are submitted and updates the marker periodically, until the log is
/// closed or poisoned.
pub(crate) fn run(shared: &Shared, mut stepper: Stepper) {
    let _guard = Guard(shared);
    let interval = Duration::from_millis(shared.options.marker_interval_ms);
    let mut marker_due: Option<Instant> = None;
    loop {
        {
            let mut state = shared.state.lock();
            if state.failure.is_some() {
                return;
            }
            if stepper.is_out_of_space() {
                if state.is_closing {
                    drop(state);
                    return stepper.abort_pending_batch();
                }
                drop(state);
                thread::sleep(SPACE_RETRY_PAUSE);
            } else if state.queue.is_empty() {
                if state.is_closing {
                    break;
                }
                match marker_due {
                    Some(due) => {
                        shared.work.wait_until(&mut state, due);
                    }
                    None => shared.work.wait(&mut state),
                }
            }
        }
        stepper.step();
        if marker_due.is_some_and(|due| due <= Instant::now()) {
            stepper.sync_marker();
            marker_due = None;
        }
        if marker_due.is_none() && stepper.marker_is_behind() {
            marker_due = Some(Instant::now() + interval);
        }
    }
    stepper.sync_marker();
}
