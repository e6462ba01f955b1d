//! Keeps the messages that do not match `--filter` in their queue.
//!
//! The SQS API cannot undo a receive. If the queue has a dead-letter queue, receiving a message again
//! and again would move it there, so it stays hidden until the command exits. Otherwise, it soon
//! becomes visible to other consumers.

use std::collections::HashMap;
use std::convert::Infallible;
use std::time::Duration;

use parking_lot::Mutex;
use squorum_types::service::ReceivedMessage;
use tokio::time::{Instant, sleep, timeout};

use super::Queue;

/// Time after which a message becomes visible again if it is not held.
const PAUSE: Duration = Duration::from_secs(10);
/// Time for which a held message stays hidden if the command is killed.
const HOLD: Duration = Duration::from_secs(90);
/// Maximum time for returning the held messages at exit.
const RETURN_TIMEOUT: Duration = Duration::from_secs(10);
/// Maximum number of held messages, which is the in-flight limit of a queue.
const HELD_MAX: usize = 120_000;

#[derive(Default)]
pub(super) struct Unmatched {
    /// The receipt handles of the held messages, by message ID.
    held: Mutex<HashMap<[u8; 16], String>>,
    logged_at: Mutex<Option<Instant>>,
}

impl Queue {
    pub(super) async fn set_aside(&self, messages: Vec<ReceivedMessage>) {
        let Unmatched { held, logged_at } = &self.unmatched;
        let handles = Vec::from_iter(messages.iter().map(|it| it.receipt_handle.clone()));
        let (duration, until) = if self.has_dead_letter_queue && held.lock().len() < HELD_MAX {
            let entries = messages.into_iter().map(|it| (it.id.0, it.receipt_handle));
            held.lock().extend(entries);
            (HOLD, "until the command exits")
        } else {
            (PAUSE, "for 10 seconds")
        };
        if logged_at.lock().is_none_or(|at| at.elapsed() >= HOLD) {
            *logged_at.lock() = Some(Instant::now());
            tracing::info!(
                "messages that do not match --filter stay in the queue; they are hidden {until}, \
                 and in a FIFO queue they block their groups"
            );
        }
        self.renew(handles, duration).await;
    }

    pub(crate) async fn hold_unmatched(&self) -> Infallible {
        loop {
            sleep(HOLD / 3).await;
            self.renew(self.held_handles(), HOLD).await;
        }
    }

    pub(crate) async fn return_unmatched(&self) {
        let returned = self.renew(self.held_handles(), Duration::ZERO);
        let _ = timeout(RETURN_TIMEOUT, returned).await;
    }

    fn held_handles(&self) -> Vec<String> {
        self.unmatched.held.lock().values().cloned().collect()
    }
}
