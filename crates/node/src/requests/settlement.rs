//! Tells a shard what has become of each receive: either a client got its messages, or it is undone.

use std::collections::VecDeque;
use std::sync::Arc;
use std::time::Duration;

use parking_lot::Mutex;
use squorum_proto::queue::Release;
use squorum_proto::queue::command::Operation;
use squorum_types::service::PendingReceive;
use tokio::sync::{Notify, watch};
use tokio::time::{Instant, sleep_until};

use super::numbers::{OpenNumber, SequenceNumbers, Unsettled};

/// With this many releases waiting, the session accepts no new receives. Together with the limit on
/// the commands in flight, this bounds the releases that an outage can accumulate.
const RELEASES_MAX: usize = 2048;
/// Delay after an abandoned batch, unless a request provides a new batch sooner.
const RETRY_PAUSE: Duration = Duration::from_millis(100);

/// The releases and confirmations that a session has yet to submit.
#[derive(Debug, Default)]
pub(crate) struct Settlements {
    // This lock is only held to add or take an item.
    waiting: Mutex<Waiting>,
    changed: Notify,
    unsettled: watch::Sender<()>,
}

#[derive(Debug, Default)]
struct Waiting {
    releases: VecDeque<PendingRelease>,
    confirmation: Option<Confirmation>,
    paused_until: Option<Instant>,
}

/// The obligation to acknowledge the receives that have been confirmed. Any batch that is written to
/// the log fulfills it.
#[derive(Debug)]
pub(crate) struct Confirmation {
    due_at: Instant,
    _unsettled: Option<Unsettled>,
}

impl Settlements {
    pub(crate) fn track(&self) -> Unsettled {
        self.unsettled.subscribe()
    }

    /// Waits until the shard knows the outcome of every receive.
    pub(crate) async fn settled(&self) {
        self.unsettled.closed().await;
    }

    pub(crate) fn is_full(&self) -> bool {
        self.waiting.lock().releases.len() >= RELEASES_MAX
    }

    pub(crate) fn release(&self, release: PendingRelease) {
        self.waiting.lock().releases.push_back(release);
        self.changed.notify_one();
    }

    pub(crate) fn confirm(&self, confirmation: Confirmation) {
        let waiting = &mut self.waiting.lock().confirmation;
        if waiting
            .as_ref()
            .is_none_or(|it| confirmation.due_at < it.due_at)
        {
            *waiting = Some(confirmation);
            self.changed.notify_one();
        }
    }

    /// Takes the oldest releases, up to `count`.
    pub(crate) fn take_releases(&self, count: usize) -> Vec<PendingRelease> {
        let releases = &mut self.waiting.lock().releases;
        releases.drain(..count.min(releases.len())).collect()
    }

    /// Call this before building the acknowledgement, which then covers the confirmed receives.
    pub(crate) fn take_confirmation(&self) -> Option<Confirmation> {
        self.waiting.lock().confirmation.take()
    }

    /// Keeps [`due`](Self::due) from retrying in a busy loop while batches fail at once.
    pub(crate) fn pause(&self) {
        self.waiting.lock().paused_until = Some(Instant::now() + RETRY_PAUSE);
    }

    /// Waits until a release or a confirmation needs a batch of its own. This is cancel safe.
    pub(crate) async fn due(&self) {
        loop {
            match self.due_at() {
                Some(at) if at <= Instant::now() => return,
                Some(at) => tokio::select! {
                    biased;
                    () = self.changed.notified() => {}
                    () = sleep_until(at) => {}
                },
                None => self.changed.notified().await,
            }
        }
    }

    fn due_at(&self) -> Option<Instant> {
        let waiting = self.waiting.lock();
        let due_at = match waiting.releases.is_empty() {
            true => waiting.confirmation.as_ref()?.due_at,
            false => Instant::now(),
        };
        Some(due_at).max(waiting.paused_until)
    }
}

/// A receive whose messages have not reached the client yet. Dropping it without calling
/// [`confirm`](Self::confirm) undoes the receive.
#[derive(Debug)]
pub(crate) struct OpenReceive {
    pub(crate) number: Option<OpenNumber>,
    /// The time within which the shard must learn of a confirmation, if it awaits one.
    pub(crate) confirm_within: Option<Duration>,
    pub(crate) settlements: Arc<Settlements>,
}

impl PendingReceive for OpenReceive {
    fn confirm(mut self: Box<Self>) {
        // The number is closed first, so that the next acknowledgement includes it.
        let unsettled = self.number.take().and_then(|mut it| it.unsettled.take());
        if let Some(within) = self.confirm_within {
            self.settlements.confirm(Confirmation {
                due_at: Instant::now() + within,
                _unsettled: unsettled,
            });
        }
    }

    fn undo(self: Box<Self>) {
        drop(self);
    }
}

impl Drop for OpenReceive {
    fn drop(&mut self) {
        if let Some(number) = self.number.take() {
            self.settlements.release(PendingRelease { number });
        }
    }
}

/// A request to undo a receive. The shard needs the receive's outcome in order to undo it, so this
/// request keeps the receive's sequence number open until the undo is complete.
#[derive(Debug)]
pub(crate) struct PendingRelease {
    pub(crate) number: OpenNumber,
}

impl PendingRelease {
    pub(crate) fn operation(&self) -> Operation {
        Operation::Release(Release {
            receive_number: self.number.number,
        })
    }

    /// Returns `true` if the receive belongs to the session that owns `numbers`.
    pub(crate) fn is_of(&self, numbers: &Arc<Mutex<SequenceNumbers>>) -> bool {
        Arc::ptr_eq(&self.number.numbers, numbers)
    }
}
