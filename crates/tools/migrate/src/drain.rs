//! Moves the messages of a queue until the queue is empty at the source.

use std::cell::{Cell, RefCell};
use std::time::Duration;

use squorum_client::batches::{self, Limits};
use squorum_client::transport::TlsArguments;
use squorum_client::{credentials, is_emulator};
use tokio::sync::Semaphore;
use tokio::time::{Instant, sleep};

use crate::arguments::MigrateArguments;
use crate::error::QueueError;
use crate::message::Message;
use crate::progress::Progress;
use crate::queue::Counts;
use crate::report::State;
use crate::transfer::Transfer;

/// Maximum number of receives whose messages are held at a time, over all queues.
const RECEIVES_MAX: usize = 64;
/// The size of the messages at which a round stops growing.
const ROUND_BYTES: usize = 16 << 20;
/// Number of rounds after which the counters are read again.
const ROUNDS_MAX: usize = 100;
const POLL_INTERVAL: Duration = Duration::from_millis(500);

/// The state that all queues of a migration share.
pub(crate) struct Drain<'a> {
    arguments: &'a MigrateArguments,
    progress: &'a Progress,
    permits: Semaphore,
    is_emulator: bool,
    is_stopping: Cell<bool>,
}

impl<'a> Drain<'a> {
    pub(crate) fn new(arguments: &'a MigrateArguments, progress: &'a Progress) -> Drain<'a> {
        let ca = arguments.source().ca.or_else(credentials::ca_bundle);
        Drain {
            arguments,
            progress,
            permits: Semaphore::new(RECEIVES_MAX),
            is_emulator: is_emulator(&arguments.from, &TlsArguments { ca }),
            is_stopping: Cell::new(false),
        }
    }

    /// Lets the current transfers finish, and starts no new ones.
    pub(crate) fn stop(&self) {
        self.is_stopping.set(true);
    }

    /// Drains a queue and records the result in its report.
    pub(crate) async fn run(&self, queue: &Transfer) {
        let result = self.until_empty(queue).await;
        let mut report = queue.report.borrow_mut();
        match result {
            Ok(state) => report.state = state,
            Err(error) => report.fail(&error),
        }
        self.progress.finished(&report);
    }

    /// Reads the counters of a queue at the source, and records them in its report.
    pub(crate) async fn count(&self, queue: &Transfer) -> Result<Counts, QueueError> {
        let _permit = self.permits.acquire().await;
        let counts = queue.source.counts().await?;
        queue.report.borrow_mut().remaining = counts;
        self.progress.update(&queue.report.borrow());
        Ok(counts)
    }

    async fn until_empty(&self, queue: &Transfer) -> Result<State, QueueError> {
        let quiet_period = Duration::from_secs(self.arguments.quiet_period.into());
        let (mut empty_since, mut has_announced) = (None, false);
        while !self.is_stopping.get() {
            let counts = self.count(queue).await?;
            if self.move_visible(queue, counts).await? {
                empty_since = None;
                continue;
            }
            if !queue.report.borrow().rejected.is_empty() {
                // The queue can never become empty, and each further receive would bring the
                // rejected messages closer to the dead-letter queue.
                return Ok(State::Blocked);
            }
            if counts.total() > 0 {
                empty_since = None;
                if !std::mem::replace(&mut has_announced, true) {
                    self.progress.waiting(&queue.name, counts);
                }
            } else if empty_since.get_or_insert_with(Instant::now).elapsed() >= quiet_period {
                return Ok(State::Empty);
            }
            sleep(POLL_INTERVAL).await;
        }
        Ok(State::Stopped)
    }

    /// Moves messages that are visible. Returns `true` if it made progress.
    ///
    /// A round joins the messages of several receives, so that a FIFO batch can hold many groups.
    async fn move_visible(&self, queue: &Transfer, counts: Counts) -> Result<bool, QueueError> {
        let handled = || queue.report.borrow().handled();
        // A short poll of Amazon SQS can miss messages. However, a long poll on every idle queue
        // would use up the permits.
        let (mut wait_seconds, mut receives, at_start) =
            (u32::from(counts.visible > 0), 1, handled());
        for _ in 0..ROUNDS_MAX {
            let _permits = self.permits.acquire_many(receives as u32).await;
            if self.is_stopping.get() {
                break;
            }
            let (messages, before) = (RefCell::new(Vec::new()), handled());
            let receive = async |_| {
                let received = queue
                    .source
                    .receive(self.arguments.visibility_timeout, wait_seconds)
                    .await?;
                messages.borrow_mut().extend(received);
                Ok(())
            };
            // Emulators such as moto can give messages of the same group to concurrent receives.
            let requests = if self.is_emulator && queue.is_fifo() {
                1
            } else {
                receives
            };
            let received = batches::run(
                0..receives,
                Limits::new(requests, 1),
                |_| (None::<()>, 0),
                receive,
            )
            .await;
            let messages = messages.into_inner();
            Box::pin(queue.transfer(&messages, receives))
                .await
                .and(received)?;
            self.progress.update(&queue.report.borrow());
            if handled() == before {
                break;
            }
            (wait_seconds, receives) = (0, next_receives(&messages));
        }
        Ok(handled() > at_start)
    }
}

/// Returns the number of receives that fetch twice as many messages as the last round did, or fewer
/// if the messages are large.
fn next_receives(messages: &[Message]) -> usize {
    let bytes: usize = messages.iter().map(Message::bytes).sum();
    let wanted = (2 * messages.len()).min(ROUND_BYTES * messages.len() / bytes.max(1));
    (wanted / 10).clamp(1, RECEIVES_MAX)
}
