use std::sync::atomic::{AtomicUsize, Ordering};

use tokio::sync::Notify;

/// Wakes a session that gathers once, when its line is long enough, instead of for every request.
#[derive(Debug, Default)]
pub(super) struct Bell {
    /// 0 while the session does not gather.
    awaited: AtomicUsize,
    rung: Notify,
}

impl Bell {
    /// A request has made the line so long.
    pub(super) fn joined(&self, length: usize) {
        if (1..=length).contains(&self.awaited.load(Ordering::SeqCst)) {
            self.rung.notify_one();
        }
    }

    /// The session waits for a line of this length, or for none.
    pub(super) fn set(&self, awaited: Option<usize>) {
        self.awaited.store(awaited.unwrap_or(0), Ordering::SeqCst);
    }

    /// May return too early.
    pub(super) async fn rung(&self) {
        self.rung.notified().await;
    }
}
