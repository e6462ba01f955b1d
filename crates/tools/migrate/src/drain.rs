//! Moves the messages of a queue until the queue is empty at the source.

use std::cell::Cell;
use std::time::Duration;

use futures::future::join_all;
use tokio::sync::Semaphore;
use tokio::time::{Instant, sleep};

use crate::arguments::MigrateArguments;
use crate::error::QueueError;
use crate::progress::Progress;
use crate::queue::Counts;
use crate::report::State;
use crate::transfer::Transfer;

/// Maximum number of concurrent transfers over all queues. Each holds at most ten messages.
const TRANSFERS_MAX: usize = 32;
const TRANSFERS_PER_QUEUE_MAX: u64 = 8;
/// Number of transfers after which a worker ends, so that the counters are read again.
const TRANSFERS_PER_WORKER: usize = 100;
const POLL_INTERVAL: Duration = Duration::from_millis(500);

/// The state that all queues of a migration share.
pub(crate) struct Drain<'a> {
    arguments: &'a MigrateArguments,
    progress: &'a Progress,
    permits: Semaphore,
    is_stopping: Cell<bool>,
}

impl<'a> Drain<'a> {
    pub(crate) fn new(arguments: &'a MigrateArguments, progress: &'a Progress) -> Drain<'a> {
        Drain {
            arguments,
            progress,
            permits: Semaphore::new(TRANSFERS_MAX),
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
    async fn move_visible(&self, queue: &Transfer, counts: Counts) -> Result<bool, QueueError> {
        let before = queue.report.borrow().handled();
        let workers = match queue.is_fifo() {
            // Emulators such as moto can give messages of the same group to concurrent receives.
            true => 1,
            false => counts
                .visible
                .div_ceil(100)
                .clamp(1, TRANSFERS_PER_QUEUE_MAX),
        };
        // A short poll of Amazon SQS can miss messages. However, a long poll on every idle queue
        // would use up the permits.
        let wait_seconds = u32::from(counts.visible > 0);
        let has_failed = Cell::new(false);
        let workers = (0..workers).map(|_| async {
            let result = Box::pin(self.work(queue, wait_seconds, &has_failed)).await;
            result.inspect_err(|_| has_failed.set(true))
        });
        // Wait for every worker even if one fails. Cancelling a worker between its send and its
        // delete would duplicate messages.
        join_all(workers)
            .await
            .into_iter()
            .collect::<Result<(), _>>()?;
        Ok(queue.report.borrow().handled() > before)
    }

    async fn work(
        &self,
        queue: &Transfer,
        mut wait_seconds: u32,
        has_failed: &Cell<bool>,
    ) -> Result<(), QueueError> {
        for _ in 0..TRANSFERS_PER_WORKER {
            let _permit = self.permits.acquire().await;
            if self.is_stopping.get() || has_failed.get() {
                break;
            }
            let wait_seconds = std::mem::take(&mut wait_seconds);
            let received = queue
                .source
                .receive(self.arguments.visibility_timeout, wait_seconds);
            let (messages, before) = (received.await?, queue.report.borrow().handled());
            queue.transfer(messages).await?;
            let report = queue.report.borrow();
            self.progress.update(&report);
            if report.handled() == before {
                break;
            }
        }
        Ok(())
    }
}
