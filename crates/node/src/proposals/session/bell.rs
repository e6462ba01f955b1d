use std::sync::atomic::{AtomicUsize, Ordering};

use tokio::sync::Notify;

/// Wakes a lingering session when enough requests are queued. This avoids waking the session for
/// every request.
#[derive(Debug, Default)]
pub(super) struct Bell {
    /// The queue length that the session is waiting for, or 0 if the session is not lingering.
    awaited: AtomicUsize,
    rung: Notify,
}

impl Bell {
    /// Wakes the session if the queue, which now holds `length` requests, is long enough.
    pub(super) fn joined(&self, length: usize) {
        if (1..=length).contains(&self.awaited.load(Ordering::SeqCst)) {
            self.rung.notify_one();
        }
    }

    /// Sets the queue length to wait for. `None` disables notifications.
    pub(super) fn set(&self, awaited: Option<usize>) {
        self.awaited.store(awaited.unwrap_or(0), Ordering::SeqCst);
    }

    /// Waits until the queue is long enough. Spurious wakeups are possible.
    pub(super) async fn rung(&self) {
        self.rung.notified().await;
    }
}
