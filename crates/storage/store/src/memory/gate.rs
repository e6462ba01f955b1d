use std::time::Duration;

use parking_lot::{Condvar, Mutex};

const WAIT_TIMEOUT: Duration = Duration::from_secs(60);

/// A gate that blocks callers of [`pass`](Self::pass) while it is closed.
#[derive(Debug, Default)]
pub(super) struct Gate {
    is_closed: Mutex<bool>,
    opened: Condvar,
}

impl Gate {
    pub(super) fn set_closed(&self, is_closed: bool) {
        *self.is_closed.lock() = is_closed;
        self.opened.notify_all();
    }

    pub(super) fn pass(&self) {
        let mut is_closed = self.is_closed.lock();
        // Use a timeout so that a failing test does not hang.
        self.opened
            .wait_while_for(&mut is_closed, |is_closed| *is_closed, WAIT_TIMEOUT);
    }
}
