//! Makes one invocation, and logs its result.

use std::convert::Infallible;
use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use serde::Deserialize;
use squorum_push::item_failures::Reading;
use squorum_push::{Failure, Function, Invocation, Outcome, item_failures};
use tokio::time::sleep;

use crate::Arguments;
use crate::runtime::{Finished, Pool, Slot};
use crate::sqs::Queue;
use crate::topic::sns_event;
use crate::watcher::Watcher;

/// Time for which an invocation waits if its process has stopped since it was reserved.
const READY_TIMEOUT: Duration = Duration::from_secs(2);
/// The same time with `--watch`. Returning the messages would raise their receive counts while the
/// user is fixing a syntax error.
const WATCH_READY_TIMEOUT: Duration = Duration::from_secs(15 * 60);
/// Maximum number of messages that a log line lists.
const LISTED_MAX: usize = 10;

pub(crate) struct Handler {
    pub(crate) pool: Pool,
    pub(crate) queue: Arc<Queue>,
    pub(crate) watcher: Option<Arc<Watcher>>,
    /// The time for which a message is hidden for an invocation.
    pub(crate) lease: Duration,
    /// The subscription whose notifications the queue holds, if the source is a topic.
    pub(crate) subscription_arn: Option<String>,
    item_failures: Reading,
    is_debugged: bool,
}

/// The parts of Lambda's SQS event that we need.
#[derive(Default, Deserialize)]
#[serde(rename_all = "PascalCase")]
struct Event {
    records: Vec<Record>,
}

#[derive(Deserialize)]
#[serde(rename_all = "camelCase")]
struct Record {
    message_id: String,
    receipt_handle: String,
    body: String,
    attributes: Attributes,
}

#[derive(Deserialize)]
#[serde(rename_all = "PascalCase")]
struct Attributes {
    approximate_receive_count: String,
}

impl Handler {
    pub(crate) fn new(
        arguments: &Arguments,
        queue: Arc<Queue>,
        subscription_arn: Option<String>,
        watcher: Option<Watcher>,
    ) -> Handler {
        Handler {
            pool: Pool::new(arguments.concurrency as usize),
            queue,
            is_debugged: arguments.debug,
            watcher: watcher.map(Arc::new),
            lease: Duration::from_secs(arguments.timeout.into()),
            subscription_arn,
            item_failures: arguments.item_failures(),
        }
    }

    async fn call(&self, slot: &Slot, event: Bytes) -> Option<Finished> {
        let Some(watcher) = &self.watcher else {
            return self.pool.call(slot, event, READY_TIMEOUT).await;
        };
        // The user may have saved a file just before sending this message.
        watcher.check(&self.pool).await;
        self.pool.call(slot, event, WATCH_READY_TIMEOUT).await
    }

    async fn renew_lease(&self, records: &[Record]) -> Infallible {
        loop {
            sleep(self.lease / 3).await;
            let handles = records.iter().map(|it| it.receipt_handle.clone());
            self.queue
                .renew(handles.collect(), self.lease + READY_TIMEOUT)
                .await;
        }
    }

    fn log(&self, records: &[Record], finished: &Finished) {
        let ids = records.iter().map(|it| &it.message_id);
        let has_failed = match &finished.outcome {
            Outcome::Returned(response) if self.item_failures.applies_to(response) => {
                item_failures::read(response, ids).map_err(|error| error.to_string())
            }
            Outcome::Returned(_) => Ok(Vec::new()),
            Outcome::Failed(Failure { reason, .. }) | Outcome::Unavailable { reason, .. } => {
                Err(reason.clone())
            }
        };
        let messages = list(records, has_failed.as_deref().unwrap_or_default());
        let duration = format!("{}ms", finished.duration.as_millis());
        let request_id = &finished.request_id;
        match has_failed {
            Err(error) => {
                tracing::warn!(messages, %duration, %request_id, error, "invocation failed");
                if error.starts_with("BdbQuit") && !self.is_debugged {
                    tracing::warn!("breakpoint() requires --debug");
                }
            }
            Ok(has_failed) if has_failed.contains(&true) => {
                tracing::warn!(messages, %duration, %request_id, "invocation partly failed");
            }
            Ok(_) => tracing::info!(messages, %duration, %request_id, "invocation succeeded"),
        }
    }
}

impl Function for Handler {
    type Slot = Slot;

    async fn reserve(&self) -> Slot {
        self.pool.reserve().await
    }

    async fn invoke(&self, slot: &mut Slot, invocation: Invocation) -> Outcome {
        let mut event = invocation.payload;
        let Event { mut records } = serde_json::from_slice(&event).unwrap_or_default();
        if let (Some(arn), [record]) = (&self.subscription_arn, &mut *records) {
            let Some((id, converted)) = sns_event(&record.body, arn) else {
                let reason = "the message is not an SNS notification";
                tracing::warn!(id = record.message_id, "{reason}");
                return Outcome::Failed(reason.to_owned().into());
            };
            (record.message_id, event) = (id, converted);
        }
        let can_outlast_lease = self.is_debugged || self.watcher.is_some();
        let finished = tokio::select! {
            finished = self.call(slot, event) => finished,
            never = self.renew_lease(&records), if can_outlast_lease => match never {},
        };
        let Some(finished) = finished else {
            let reason = "the runtime process has stopped".to_owned();
            tracing::warn!(
                messages = list(&records, &[]),
                reason,
                "returning messages to the queue"
            );
            return Outcome::Unavailable {
                reason,
                retry_after: None,
                status: None,
            };
        };
        self.log(&records, &finished);
        finished.outcome
    }
}

/// Lists messages with their receive counts. If some have to be left out, the failed ones are shown.
fn list(records: &[Record], has_failed: &[bool]) -> String {
    let has_failed = has_failed.iter().chain(std::iter::repeat(&false));
    let mut messages = Vec::from_iter(records.iter().zip(has_failed));
    if messages.len() > LISTED_MAX {
        messages.sort_by_key(|(_, has_failed)| !**has_failed);
    }
    let shown = messages
        .iter()
        .take(LISTED_MAX)
        .map(|(record, has_failed)| {
            let (id, count) = (
                &record.message_id,
                &record.attributes.approximate_receive_count,
            );
            format!(
                "{id} (receive {count}{})",
                if **has_failed { ", failed" } else { "" }
            )
        });
    let rest = messages.len().saturating_sub(LISTED_MAX);
    let rest = (rest > 0).then(|| format!("and {rest} more"));
    Vec::from_iter(shown.chain(rest)).join(", ")
}
