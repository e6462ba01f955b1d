//! Applies the filter policies of a topic's subscriptions to a message.
//!
//! Each filter policy scans the message once, although a small body is first reduced to the keys
//! that the policies test. To avoid delaying other requests, the work is done on a separate thread
//! unless it is expected to finish quickly.

use std::sync::Arc;
use std::time::{Duration, Instant};

use squorum_proto::topic::Notification;
use squorum_topics::Filterable;
use squorum_types::Claimant;

use super::catalog::{ParsedTopic, Subscriber};
use super::error::SnsError;
use crate::offload::Offload;

/// If the filter policies need to scan no more than this many bytes in total, we run them directly
/// on the request thread. Scanning this much data takes about 3 ms in the worst case.
const INLINE_BYTES_MAX: usize = 64 * 1024;
/// How long a filtering job may run before it must yield its thread to the other waiting jobs. This
/// prevents large messages from delaying small ones.
const TIME_SLICE: Duration = Duration::from_millis(5);

#[derive(Debug)]
pub(super) struct Filtering {
    pub(super) threads: Offload,
}

impl Default for Filtering {
    fn default() -> Filtering {
        let threads = Offload::with_share_of_cores(2);
        Filtering { threads }
    }
}

impl Filtering {
    /// Returns the subscribers whose filter policies match the message.
    pub(super) async fn select<'a>(
        &self,
        claimant: Claimant,
        parsed_topic: &'a Arc<ParsedTopic>,
        message: &Notification,
    ) -> Result<Vec<&'a Subscriber>, SnsError> {
        let subscribers = &parsed_topic.subscribers;
        let (mut parsed, mut body_bytes) = (ParsedMessage::default(), message.message.len());
        if !parsed_topic.body_keys.is_empty() && body_bytes <= INLINE_BYTES_MAX {
            let body = parsed.body.insert(Filterable::from_body(&message.message));
            body_bytes = body.retain(|key| parsed_topic.body_keys.contains(key));
        }
        if bytes_to_read(subscribers, message, body_bytes) <= INLINE_BYTES_MAX {
            let accepted = subscribers.iter().filter(|it| parsed.passes(it, message));
            return Ok(accepted.collect());
        }
        let accepted = Box::pin(self.evaluate_in_slices(claimant, parsed_topic, message)).await?;
        let decided = subscribers.iter().zip(accepted);
        Ok(decided
            .filter_map(|(it, passes)| passes.then_some(it))
            .collect())
    }

    async fn evaluate_in_slices(
        &self,
        claimant: Claimant,
        parsed_topic: &Arc<ParsedTopic>,
        message: &Notification,
    ) -> Result<Vec<bool>, SnsError> {
        let mut job = Job {
            parsed_topic: Arc::clone(parsed_topic),
            message: message.clone(),
            parsed: ParsedMessage::default(),
            accepted: Vec::new(),
        };
        // Each call to `run_slice` evaluates at least one subscriber's filter, so this loop always
        // makes progress.
        while job.accepted.len() < parsed_topic.subscribers.len() {
            job = self.threads.run(claimant, move || job.run_slice()).await?;
        }
        Ok(job.accepted)
    }
}

fn bytes_to_read(subscribers: &[Subscriber], message: &Notification, body_bytes: usize) -> usize {
    let attributes = message.attributes.iter();
    let attribute_bytes = attributes.map(|it| it.name.len() + it.value.len()).sum();
    let filtered = subscribers.iter().filter(|it| it.filter.is_some());
    let bytes = filtered.map(|subscriber| match subscriber.filters_body {
        true => body_bytes,
        false => attribute_bytes,
    });
    bytes.sum()
}

struct Job {
    parsed_topic: Arc<ParsedTopic>,
    message: Notification,
    parsed: ParsedMessage,
    /// The results computed so far, in subscriber order.
    accepted: Vec<bool>,
}

impl Job {
    fn run_slice(mut self) -> Job {
        let started = Instant::now();
        for subscriber in &self.parsed_topic.subscribers[self.accepted.len()..] {
            self.accepted
                .push(self.parsed.passes(subscriber, &self.message));
            if started.elapsed() >= TIME_SLICE {
                break;
            }
        }
        self
    }
}

/// A lazily parsed message. The body and the attributes are each parsed the first time that a
/// filter needs them.
#[derive(Default)]
struct ParsedMessage {
    body: Option<Filterable>,
    attributes: Option<Filterable>,
}

impl ParsedMessage {
    fn passes(&mut self, subscriber: &Subscriber, message: &Notification) -> bool {
        let Some(filter) = &subscriber.filter else {
            return true;
        };
        let of_attributes = || Filterable::from_attributes(&message.attributes);
        filter.matches(match subscriber.filters_body {
            true => self
                .body
                .get_or_insert_with(|| Filterable::from_body(&message.message)),
            false => self.attributes.get_or_insert_with(of_attributes),
        })
    }
}
