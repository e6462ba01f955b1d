//! Invokes a function with batches of messages from a queue.

mod event;
pub mod item_failures;
mod sqsd;
#[cfg(test)]
mod tests;

use std::collections::BTreeSet;
use std::time::Duration;

use squorum_functions::{CallResult, EventFilter};
use squorum_types::QueueArn;
use squorum_types::limits::VISIBILITY_TIMEOUT_MS_MAX;
use squorum_types::service::ReceivedMessage;
use tokio::time::Instant;

pub use self::event::unknown_filter_key;
use self::event::{EventFormat, text_of};
use self::item_failures::Reading;
use crate::dispatch::{Concurrency, Feedback, Held, LEASE_MARGIN};
use crate::{
    Batch, Budget, Consumer, Failure, Function, Invocation, Outcome, Plan, Recorder, Source, Turn,
};

/// The margin that Lambda adds if the queue's visibility timeout does not cover the window.
const WINDOW_MARGIN: Duration = Duration::from_secs(30);

const IGNORED_FAILURES: &str = "the function reported batchItemFailures, but the messages were \
    deleted because ReportBatchItemFailures is not enabled";
const ITEM_FAILURE: &str = "the function listed the message in batchItemFailures";
const IGNORED_EXCLUSION: &str = "a filter has an anything-but rule that excludes every string; the \
    rule is ignored, because it would delete every message";

/// The settings of a mapping, together with those of its queue and its function.
#[derive(Debug)]
pub struct MappingOptions {
    pub queue: QueueArn,
    /// The queue's visibility timeout, which determines when a failed message is delivered again.
    /// This value is used only if the source does not know the current one.
    pub visibility_timeout: Duration,
    pub batch_size: usize,
    pub window: Duration,
    pub filter: EventFilter,
    pub item_failures: Reading,
    pub concurrency_max: u32,
    pub function_timeout: Duration,
    /// Whether to send each message in a request of its own, as `sqsd` does, instead of in an event.
    pub is_sqsd: bool,
}

/// Passes the messages of a queue to a function in the way that Lambda does.
#[derive(Debug)]
pub struct MappingConsumer<F> {
    function: F,
    options: MappingOptions,
    format: EventFormat,
    plan: Plan,
}

/// The messages of one call, divided by their result.
#[derive(Default)]
struct Processed {
    succeeded: Vec<Held>,
    failed: Vec<Held>,
    /// The reason that the messages in `failed` did not succeed.
    failure: Failure,
    /// The messages that did not fit into the call, and whose FIFO group has a failed message.
    skipped: Vec<Held>,
}

impl<F: Function> MappingConsumer<F> {
    pub fn new(
        function: F,
        mut options: MappingOptions,
        budget: Budget,
        recorder: Recorder,
    ) -> Self {
        if options.is_sqsd {
            (options.batch_size, options.window) = (1, Duration::ZERO);
            options.item_failures = Reading::Never;
        }
        if options.filter.has_total_exclusion() {
            recorder.warn_of_mistake(IGNORED_EXCLUSION);
        }
        MappingConsumer {
            function,
            format: EventFormat::new(&options.queue, !options.window.is_zero()),
            plan: Plan {
                batch_size: options.batch_size,
                window: options.window,
                timeout: options.function_timeout,
                concurrency: Concurrency::rising_to(options.concurrency_max),
                budget,
                recorder,
            },
            options,
        }
    }

    /// Calls the function with the first of the waiting messages, and removes those messages from
    /// `waiting`. Returns `None`, and removes nothing, if the function is unavailable.
    async fn call(
        &self,
        slot: &mut F::Slot,
        waiting: &mut Vec<Held>,
        turn: &Turn,
    ) -> Option<Processed> {
        let (invocation, count) = match self.options.is_sqsd {
            true => (
                sqsd::request(&self.options.queue.name, &waiting[0].message),
                1,
            ),
            false => {
                let (event, count) = self.format.event(waiting.iter().map(|it| &it.message));
                (Invocation::event(event), count)
            }
        };
        let (recorder, started_at) = (&self.plan.recorder, Instant::now());
        let mut item_error = None;
        let has_failed = match self.function.invoke(slot, invocation).await {
            ref outcome @ Outcome::Unavailable { retry_after, .. } => {
                recorder.call(outcome.call_result(), started_at);
                turn.report(Feedback::Unavailable { retry_after });
                return None;
            }
            Outcome::Returned(response) if self.options.item_failures.applies_to(&response) => {
                let ids = waiting[..count].iter().map(|it| it.message.id);
                let has_failed = item_failures::read(&response, ids);
                item_error = has_failed.as_deref().ok().and_then(item_failures::describe);
                has_failed.map_err(|error| error.to_string().into())
            }
            Outcome::Returned(response) => {
                if item_failures::has_any(&response) {
                    recorder.warn_of_mistake(IGNORED_FAILURES);
                    item_error = Some(IGNORED_FAILURES.to_owned());
                }
                Ok(vec![false; count])
            }
            Outcome::Failed(failure) => Err(failure),
        };
        let (result, feedback) = match &has_failed {
            // Failed items make the call an error, but are no reason to slow down.
            Ok(_) => (
                item_error
                    .as_deref()
                    .map_or(CallResult::Success, CallResult::Error),
                Feedback::Success,
            ),
            Err(Failure { reason, .. }) if self.options.item_failures == Reading::Always => {
                (CallResult::Error(reason), Feedback::Neutral)
            }
            Err(Failure { reason, .. }) => (CallResult::Error(reason), Feedback::Error),
        };
        recorder.call(result, started_at);
        turn.report(feedback);
        let mut processed = Processed::default();
        let has_failed = match has_failed {
            Ok(has_failed) => {
                processed.failure = ITEM_FAILURE.to_owned().into();
                has_failed
            }
            Err(failure) => {
                processed.failure = failure;
                vec![true; count]
            }
        };
        for (held, has_failed) in waiting.drain(..count).zip(has_failed) {
            match has_failed {
                true => processed.failed.push(held),
                false => processed.succeeded.push(held),
            }
        }
        recorder.count(|it| &it.delivered, processed.succeeded.len());
        recorder.count(|it| &it.failed, processed.failed.len());
        Some(processed)
    }

    /// Deletes the messages that succeeded, and schedules the retry of the others.
    async fn settle(&self, batch: &Batch<impl Source>, processed: Processed) {
        let succeeded = Vec::from_iter(processed.succeeded.iter().map(|it| &it.message));
        // Delete first, so that a FIFO group does not start again with a message that succeeded.
        batch.delete(succeeded).await;
        let error = processed.failure.cause();
        batch.retry(&processed.failed, error, self).await;
        // The failed messages block their groups for as long as necessary. If these messages stayed
        // hidden too, a group could not return at the time that the handler has chosen.
        batch.hide(&processed.skipped, |_| Duration::ZERO).await;
    }
}

impl<F: Function> Consumer for MappingConsumer<F> {
    type Slot = F::Slot;

    fn plan(&self) -> &Plan {
        &self.plan
    }

    fn reserve(&self, _is_first: bool) -> impl Future<Output = F::Slot> + Send {
        self.function.reserve()
    }

    fn accepts(&self, message: &ReceivedMessage) -> bool {
        let filter = &self.options.filter;
        filter.is_empty() || filter.accepts(&text_of(&message.body), &self.format.metadata(message))
    }

    async fn retry_timeout(&self, source: &impl Source) -> Option<Duration> {
        let current = source.visibility_timeout().await;
        let timeout = current.unwrap_or(self.options.visibility_timeout);
        let needed = self.plan.window + self.plan.timeout;
        if !self.plan.window.is_zero() && needed > timeout {
            return Some(needed + WINDOW_MARGIN);
        }
        // A queue rejects a change that ends more than 12 hours after the receive.
        Some(timeout.min(Duration::from_millis(VISIBILITY_TIMEOUT_MS_MAX) - LEASE_MARGIN))
    }

    /// Processes a batch. A batch that is too large for one event takes several calls in turn.
    async fn consume<S: Source>(&self, mut slot: F::Slot, mut batch: Batch<S>, turn: Turn) {
        let mut waiting = batch.take();
        while let Some(mut processed) = self.call(&mut slot, &mut waiting, &turn).await {
            if self.options.queue.name.is_fifo() {
                processed.skipped = skip_failed_groups(&mut waiting, &processed.failed);
            }
            // A failure must count as a receive, or the message would never become a dead letter.
            if waiting.is_empty() || !processed.failed.is_empty() {
                batch.confirm();
            }
            if waiting.is_empty() {
                drop((slot, turn));
                return self.settle(&batch, processed).await;
            }
            self.settle(&batch, processed).await;
            if !batch.extend(&waiting, &self.plan).await {
                // The lease may have ended, and another consumer may have the messages by now.
                break;
            }
        }
        batch.restore(&waiting).await;
    }
}

/// Removes and returns the waiting messages whose group has a failed message, so that they do not
/// overtake it.
fn skip_failed_groups(waiting: &mut Vec<Held>, failed: &[Held]) -> Vec<Held> {
    let groups = BTreeSet::from_iter(failed.iter().map(|it| &it.message.group_id));
    waiting
        .extract_if(.., |it| groups.contains(&it.message.group_id))
        .collect()
}
