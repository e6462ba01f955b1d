//! Moves one receive's worth of messages: sends them to the target, then deletes them at the source.

use std::cell::{Cell, RefCell};
use std::collections::btree_map::Entry;
use std::time::Duration;

use squorum_client::aws::CallError;
use tokio::time::sleep;

use crate::batches::take_batch;
use crate::error::QueueError;
use crate::message::Message;
use crate::queue::Queue;
use crate::report::QueueReport;

/// Maximum number of failed entries in one transfer, after which the queue is stopped.
const FAILURES_MAX: u32 = 50;
const RETRY_DELAY: Duration = Duration::from_millis(200);
const REJECTED_MAX: usize = 1_000;
/// Maximum number of consecutive transfers in which the source deletes nothing.
const FAILED_DELETES_MAX: u32 = 3;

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
    pub(crate) async fn transfer(&self, messages: Vec<Message>) -> Result<(), QueueError> {
        let mut accepted = Vec::new();
        let sent = self.send_all(messages, &mut accepted).await;
        let deleted = self.delete(&accepted).await;
        sent.and(deleted)
    }

    async fn send_all(
        &self,
        mut pending: Vec<Message>,
        accepted: &mut Vec<Message>,
    ) -> Result<(), QueueError> {
        let mut failures = 0;
        while !pending.is_empty() {
            let batch = take_batch(&mut pending, self.is_fifo());
            let outcomes = self.send(&batch).await?;
            let mut last_failure = None;
            for (message, outcome) in batch.into_iter().zip(outcomes) {
                match outcome {
                    Outcome::Accepted => accepted.push(message),
                    Outcome::Rejected(reason) => {
                        // The rest of a FIFO group must not overtake the rejected message.
                        pending.retain(|it| !self.is_fifo() || it.group() != message.group());
                        self.reject(message, reason)?;
                    }
                    Outcome::Failed(reason) => {
                        pending.insert(0, message);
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
    async fn send(&self, batch: &[Message]) -> Result<Vec<Outcome>, QueueError> {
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
        let outcome = |(index, message): (usize, &Message)| match result.entry(index) {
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

    fn reject(&self, message: Message, reason: String) -> Result<(), QueueError> {
        let rejected = &mut self.report.borrow_mut().rejected;
        if let Entry::Vacant(entry) = rejected.entry(message.message_id) {
            entry.insert(reason);
        }
        match rejected.len() < REJECTED_MAX {
            true => Ok(()),
            false => Err(QueueError::TooManyRejected),
        }
    }

    async fn delete(&self, accepted: &[Message]) -> Result<(), QueueError> {
        if accepted.is_empty() {
            return Ok(());
        }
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
