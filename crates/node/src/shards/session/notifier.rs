use std::sync::atomic::{AtomicUsize, Ordering};

use tokio::sync::Notify;

/// Wakes a session that is waiting to fill a batch once enough requests have been queued. This
/// avoids waking the session for every request.
#[derive(Debug, Default)]
pub(super) struct QueueNotifier {
    /// The queue length that the session is waiting for, or 0 if there is none.
    target: AtomicUsize,
    notified: Notify,
}

impl QueueNotifier {
    /// Wakes the session if the queue, which now holds `length` requests, is long enough.
    pub(super) fn notify_if_reached(&self, length: usize) {
        if (1..=length).contains(&self.target.load(Ordering::SeqCst)) {
            self.notified.notify_one();
        }
    }

    /// Sets the queue length to wait for. `None` disables notifications.
    pub(crate) fn set(&self, target: Option<usize>) {
        self.target.store(target.unwrap_or(0), Ordering::SeqCst);
    }

    /// Waits until the queue is long enough. Spurious wakeups are possible.
    pub(super) async fn notified(&self) {
        self.notified.notified().await;
    }
}
