//! A simulated producer.
//!
//! If the outcome of a send to a FIFO queue is unknown, the producer retries with the same
//! deduplication ID. Occasionally it also repeats a send that has already succeeded.

use squorum_types::service::{MessageError, SendEntry};

use super::{Call, CallOutcome, Client, TIMEOUT};
use crate::history::{Interval, QueueNumber, SendOutcome, Sent, Tag};
use crate::queues::body;

const BATCH_MAX: u64 = 4;
const GROUPS: u64 = 4;

pub(super) struct Producer {
    client: Client,
    number: u64,
    next: u64,
}

/// A message to send.
#[derive(Clone, Debug)]
struct OutgoingMessage {
    tag: Tag,
    /// The message group if the queue is a FIFO queue, or `None` otherwise. On a standard queue,
    /// the message's group ID is derived from its tag instead.
    group: Option<String>,
}

impl Producer {
    pub(super) fn new(client: Client, number: u64) -> Producer {
        Producer {
            client,
            number,
            next: 0,
        }
    }

    pub(super) async fn run(mut self) {
        while !self.client.is_healed() {
            let pause_ms = self.client.shared.plan.send_pause_ms_max;
            self.client.pause(pause_ms).await;
            let queue = self.client.any_source();
            let messages = self.messages(queue);
            self.send(queue, messages).await;
        }
        // After the faults are healed, every node must accept messages for every queue.
        for queue in self.client.sources() {
            for node in self.client.shared.gateways.all() {
                loop {
                    self.client.node = node;
                    let message = self.message(queue);
                    if self.attempt(queue, &[message]).await.is_empty() {
                        break;
                    }
                }
            }
        }
    }

    fn messages(&mut self, queue: QueueNumber) -> Vec<OutgoingMessage> {
        let count = 1 + self.client.random.below(BATCH_MAX);
        (0..count).map(|_| self.message(queue)).collect()
    }

    fn message(&mut self, queue: QueueNumber) -> OutgoingMessage {
        self.next += 1;
        let group = self.client.is_fifo(queue).then(|| {
            let group = self.client.random.below(GROUPS);
            format!("group {group}")
        });
        OutgoingMessage {
            tag: Tag(self.next * 100 + self.number),
            group,
        }
    }

    async fn send(&mut self, queue: QueueNumber, messages: Vec<OutgoingMessage>) {
        let mut left = self.attempt(queue, &messages).await;
        if !self.client.is_fifo(queue) {
            return;
        }
        // Usually retry until the send is acknowledged, but sometimes give up.
        while !left.is_empty() && !self.client.random.once_in(6) {
            self.client.pause(500).await;
            left = self.attempt(queue, &left).await;
        }
        if self.client.random.once_in(12) {
            self.attempt(queue, &messages).await;
        }
    }

    /// Sends a batch once and returns the messages that were not acknowledged.
    async fn attempt(
        &mut self,
        queue: QueueNumber,
        messages: &[OutgoingMessage],
    ) -> Vec<OutgoingMessage> {
        let entries: Vec<SendEntry> = messages.iter().map(entry).collect();
        let name = self.client.queue_name(queue);
        let make = |respond| Call::Send {
            queue: name,
            entries,
            respond,
        };
        let (call_outcome, interval) = self.client.call(TIMEOUT, make).await;
        let outcomes: Vec<SendOutcome> = match call_outcome {
            CallOutcome::Done(results) if results.len() == messages.len() => results
                .into_iter()
                .map(|result| self.outcome(result, interval))
                .collect(),
            CallOutcome::Done(results) => {
                let count = results.len();
                self.client.fault(format!(
                    "received {count} results for {} messages",
                    messages.len()
                ));
                return Vec::new();
            }
            CallOutcome::Unknown => vec![SendOutcome::Unknown; messages.len()],
            CallOutcome::Rejected => vec![SendOutcome::Rejected; messages.len()],
        };
        let mut left = Vec::new();
        for (message, outcome) in messages.iter().zip(outcomes) {
            self.client.record_event(format_args!(
                "producer {}: sent message {} to queue {queue}: {outcome:?}",
                self.number, message.tag.0
            ));
            if !matches!(outcome, SendOutcome::Acknowledged { .. }) {
                left.push(message.clone());
            }
            self.client.shared.recorder.record(|history| {
                history.sends.push(Sent {
                    queue,
                    tag: message.tag,
                    group: message.group.clone(),
                    interval,
                    outcome,
                });
            });
        }
        left
    }

    fn outcome(
        &self,
        result: Result<squorum_types::service::SentMessage, MessageError>,
        interval: Interval,
    ) -> SendOutcome {
        match result {
            Ok(sent) => SendOutcome::Acknowledged {
                id: sent.id,
                sequence: sent.sequence_number,
            },
            Err(MessageError::Throttled) => SendOutcome::Rejected,
            Err(error @ MessageError::Unavailable) => {
                self.client.record_failure(interval, error);
                SendOutcome::Unknown
            }
            Err(error) => {
                self.client
                    .fault(format!("a valid message was rejected: {error}"));
                SendOutcome::Unknown
            }
        }
    }
}

/// Returns a message for a standard queue.
pub(in crate::queues) fn standard_entry(tag: Tag) -> SendEntry {
    entry(&OutgoingMessage { tag, group: None })
}

fn entry(message: &OutgoingMessage) -> SendEntry {
    let deduplication_id = match message.group {
        Some(_) => message.tag.0.to_string(),
        None => String::new(),
    };
    let body = body::for_tag(message.tag);
    SendEntry {
        body_md5: [1; 16],
        attributes: Default::default(),
        size_bytes: body.len(),
        body,
        delay_seconds: None,
        deliver_at: None,
        group_id: match &message.group {
            Some(group) => group.clone(),
            None => body::tenant(message.tag),
        },
        deduplication_id,
        deduplicates_by_content: false,
        trace_header: String::new(),
    }
}
