use std::cell::Cell;
use std::future::Future;

use tokio::sync::Notify;

/// Counts how many times the user has pressed Ctrl-C.
///
/// The first press ends the measurement. A second press also stops waiting for outstanding
/// messages.
#[derive(Debug, Default)]
pub(crate) struct Interrupt {
    count: Cell<u32>,
    notify: Notify,
}

impl Interrupt {
    /// Counts signals. Run this as a separate task alongside the workload.
    pub(crate) async fn listen(&self) {
        while tokio::signal::ctrl_c().await.is_ok() {
            self.add(1);
        }
    }

    /// Has the same effect as pressing Ctrl-C `presses` times.
    pub(crate) fn add(&self, presses: u32) {
        self.count.set(self.count.get() + presses);
        self.notify.notify_waiters();
    }

    pub(crate) fn count(&self) -> u32 {
        self.count.get()
    }

    /// Runs `future` to completion, or returns `None` as soon as a signal has been received.
    pub(crate) async fn or<T>(&self, future: impl Future<Output = T>) -> Option<T> {
        if self.count.get() > 0 {
            return None;
        }
        tokio::select! {
            value = future => Some(value),
            () = self.notify.notified() => None,
        }
    }
}
