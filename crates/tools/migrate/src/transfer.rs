//! Moves the messages of one round: sends them to the target, then deletes them at the source.

use std::cell::{Cell, RefCell};
use std::collections::BTreeSet;
use std::collections::btree_map::Entry;
use std::time::Duration;

use futures::StreamExt;
use futures::channel::mpsc::{UnboundedSender, unbounded};
use futures::future::join;
use squorum_client::aws::CallError;
use squorum_client::batches::{self, Limits};
use squorum_types::limits::BATCH_ENTRIES_MAX;
use tokio::time::sleep;

use crate::error::QueueError;
use crate::message::Message;
use crate::queue::Queue;
use crate::report::QueueReport;

/// Maximum number of failed entries in one batch, after which the queue is stopped.
const FAILURES_MAX: u32 = 50;
const RETRY_DELAY: Duration = Duration::from_millis(200);
const REJECTED_MAX: usize = 1_000;
/// Maximum number of consecutive requests in which the source deletes nothing.
const FAILED_DELETES_MAX: u32 = 3;
/// The smallest limit on the size of a batch among SQS implementations.
const BATCH_BYTES_MAX: usize = 256 * 1024;

/// A queue at both endpoints, and the account of what has been moved between them.
#[derive(Debug)]
pub(crate) struct Transfer {
    pub(crate) name: String,
    pub(crate) source: Queue,
    target: Queue,
    pub(crate) report: RefCell<QueueReport>,
    failed_deletes: Cell<u32>,
}

/// The target's response to one message.
enum Outcome {
    Accepted,
    /// The message itself is invalid at the target, so sending it again cannot succeed.
    Rejected(String),
    Failed(String),
}

impl Transfer {
    pub(crate) fn new(source: Queue, target: Queue, report: QueueReport) -> Transfer {
        Transfer {
            name: report.name.clone(),
            source,
            target,
            report: RefCell::new(report),
            failed_deletes: Cell::new(0),
        }
    }

    pub(crate) fn is_fifo(&self) -> bool {
        self.name.ends_with(".fifo")
    }

    /// Moves the messages. Those that the target does not acknowledge stay at the source.
    pub(crate) async fn transfer(
        &self,
        messages: &[Message],
        requests: usize,
    ) -> Result<(), QueueError> {
        let ((accepted, deletable), blocked) = (unbounded(), RefCell::new(BTreeSet::new()));
        // The entries of a batch succeed or fail separately, so one that fails would be overtaken by
        // the next one of its group.
        let limits = Limits {
            items_per_group: 1,
            bytes: BATCH_BYTES_MAX,
            ..Limits::new(requests, BATCH_ENTRIES_MAX)
        };
        let sending = async {
            let send = async |batch| self.send_all(batch, &accepted, &blocked).await;
            let sent =
                batches::run(messages, limits, |it| (self.group_of(it), it.bytes()), send).await;
            accepted.close_channel();
            sent
        };
        // Deletes do not wait for the end of the round, because their receipt handles could expire.
        let deletes = deletable.chunks(BATCH_ENTRIES_MAX);
        let deletes = deletes
            .map(async |it| self.delete(&it).await)
            .buffer_unordered(requests);
        let (sent, deleted) = join(sending, deletes.collect::<Vec<_>>()).await;
        sent.and(deleted.into_iter().collect())
    }

    /// Returns the group within which a message must stay in order.
    fn group_of<'a>(&self, message: &'a Message) -> Option<&'a str> {
        self.is_fifo().then(|| message.group().unwrap_or_default())
    }

    /// Repeats the entries of a batch that fail. `blocked` holds the groups with a rejected message.
    async fn send_all<'a>(
        &self,
        mut batch: Vec<&'a Message>,
        accepted: &UnboundedSender<&'a Message>,
        blocked: &RefCell<BTreeSet<&'a str>>,
    ) -> Result<(), QueueError> {
        batch.retain(|it| {
            self.group_of(it)
                .is_none_or(|group| !blocked.borrow().contains(group))
        });
        let mut failures = 0;
        while !batch.is_empty() {
            let (outcomes, mut last_failure) = (self.send(&batch).await?, None);
            for (message, outcome) in std::mem::take(&mut batch).into_iter().zip(outcomes) {
                match outcome {
                    Outcome::Accepted => _ = accepted.unbounded_send(message),
                    Outcome::Rejected(reason) => {
                        blocked.borrow_mut().extend(self.group_of(message));
                        self.reject(message, reason)?;
                    }
                    Outcome::Failed(reason) => {
                        batch.push(message);
                        (failures, last_failure) = (failures + 1, Some(reason));
                    }
                }
            }
            match last_failure {
                Some(reason) if failures >= FAILURES_MAX => {
                    return Err(QueueError::NotAccepted(reason));
                }
                Some(_) => sleep(RETRY_DELAY).await,
                None => {}
            }
        }
        Ok(())
    }

    /// Sends a batch. One invalid message can fail the whole request, and the messages are then
    /// sent separately.
    async fn send(&self, batch: &[&Message]) -> Result<Vec<Outcome>, QueueError> {
        let result = match self.target.send(batch, self.is_fifo()).await {
            Ok(result) => result,
            Err(QueueError::Call { error, .. }) if is_caused_by_message(&error) => {
                if batch.len() == 1 {
                    return Ok(vec![Outcome::Rejected(error.to_string())]);
                }
                let mut outcomes = Vec::new();
                for single in batch.chunks(1) {
                    outcomes.extend(Box::pin(self.send(single)).await?);
                }
                return Ok(outcomes);
            }
            Err(error) => return Err(error),
        };
        let outcome = |(index, message): (usize, &&Message)| match result.entry(index) {
            Ok(entry) => match entry.md5_of_body.as_ref().zip(message.md5_of_body.as_ref()) {
                Some((sent, received)) if !sent.eq_ignore_ascii_case(received) => {
                    Err(QueueError::Checksum(message.message_id.clone()))
                }
                _ => Ok(Outcome::Accepted),
            },
            Err(entry) if is_validation_error(&entry.code) => Ok(Outcome::Rejected(entry.reason())),
            Err(entry) => Ok(Outcome::Failed(entry.reason())),
        };
        batch.iter().enumerate().map(outcome).collect()
    }

    fn reject(&self, message: &Message, reason: String) -> Result<(), QueueError> {
        let rejected = &mut self.report.borrow_mut().rejected;
        if let Entry::Vacant(entry) = rejected.entry(message.message_id.clone()) {
            entry.insert(reason);
        }
        match rejected.len() < REJECTED_MAX {
            true => Ok(()),
            false => Err(QueueError::TooManyRejected),
        }
    }

    async fn delete(&self, accepted: &[&Message]) -> Result<(), QueueError> {
        let result = self.source.delete(accepted).await;
        let is_deleted = |index| result.as_ref().is_ok_and(|it| it.entry(index).is_ok());
        let mut report = self.report.borrow_mut();
        let moved_before = report.moved;
        for (index, message) in accepted.iter().enumerate() {
            if is_deleted(index) {
                report.moved += 1;
                // Keep the estimate current, in case the source cannot be asked again.
                report.remaining.visible = report.remaining.visible.saturating_sub(1);
                report.moved_bytes += message.body.len() as u64;
            } else {
                report.not_deleted += 1;
            }
        }
        let failed = if report.moved > moved_before {
            0
        } else {
            self.failed_deletes.get() + 1
        };
        self.failed_deletes.set(failed);
        match result?.entry(0) {
            Err(entry) if failed >= FAILED_DELETES_MAX => {
                Err(QueueError::NotDeleted(entry.reason()))
            }
            _ => Ok(()),
        }
    }
}

fn is_caused_by_message(error: &CallError) -> bool {
    matches!(error, CallError::Rejected { code, .. } if is_validation_error(code))
        && !error.is_denied()
        && !error.is_transient()
}

fn is_validation_error(code: &str) -> bool {
    let words = [
        "InvalidParameter",
        "InvalidMessage",
        "InvalidAttribute",
        "MissingParameter",
        "TooLong",
    ];
    words.iter().any(|word| code.contains(word))
}
