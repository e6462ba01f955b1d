//! Sends and publishes messages, and records each attempt in the history.

use std::iter;

use squorum_types::QueueName;
use squorum_types::service::{MessageError, SentMessage};

use super::front_end::{Topic, entry_with_body, publication};
use super::{Client, Outcome, request};
use crate::history::{Interval, Published, QueueNumber, SendOutcome, Sent, Tag};
use crate::oracle::Rule;

#[derive(Clone, Debug)]
pub(crate) struct Outgoing {
    pub(crate) tag: Tag,
    /// The message group for a FIFO queue or topic. On a standard queue, the tag selects a tenant.
    pub(crate) group: Option<String>,
}

impl<Layer> Client<Layer> {
    /// Sends a batch once, and returns the messages that were not acknowledged.
    pub(crate) async fn send(&mut self, queue: QueueNumber, batch: &[Outgoing]) -> Vec<Outgoing> {
        let (outcomes, interval) = self.send_unrecorded(self.queue_name(queue), batch).await;
        let mut left = Vec::new();
        for (message, outcome) in iter::zip(batch, outcomes) {
            if !outcome.is_acknowledged() {
                left.push(message.clone());
            }
            self.history().sends.push(Sent {
                queue,
                tag: message.tag,
                group: message.group.clone(),
                interval,
                outcome,
            });
        }
        left
    }

    pub(crate) async fn send_unrecorded(
        &mut self,
        queue: QueueName,
        batch: &[Outgoing],
    ) -> (Vec<SendOutcome>, Interval) {
        let body = self.cluster.body;
        let entry = |it: &Outgoing| entry_with_body(it.tag, it.group.as_deref(), body(it.tag));
        let request = request::send(queue.clone(), batch.iter().map(entry).collect());
        let (outcome, interval) = self.attempt(self.cluster.timeout, request).await;
        let outcomes = match outcome {
            Outcome::Done(results) => {
                assert_eq!(results.len(), batch.len(), "each message has one result");
                let results = results.into_iter();
                results.map(|it| self.send_outcome(it, interval)).collect()
            }
            Outcome::Unknown => vec![SendOutcome::Unknown; batch.len()],
            Outcome::Rejected => vec![SendOutcome::Rejected; batch.len()],
        };
        for (Outgoing { tag, .. }, outcome) in iter::zip(batch, &outcomes) {
            self.event(format_args!(
                "sent message {} to {queue}: {outcome:?}",
                tag.0
            ));
        }
        (outcomes, interval)
    }

    /// Publishes a message once. Returns `true` if it was acknowledged.
    pub(crate) async fn publish(
        &mut self,
        topic: Topic,
        queues: &[QueueNumber],
        message: &Outgoing,
    ) -> bool {
        let names = queues.iter().map(|it| self.queue_name(*it)).collect();
        let (outcome, interval) = self.publish_unrecorded(topic, names, message).await;
        let (tag, is_acknowledged) = (message.tag, outcome.is_acknowledged());
        for &queue in queues {
            let group = message.group.clone().filter(|_| self.is_fifo(queue));
            self.history().sends.push(Sent {
                queue,
                tag,
                group,
                interval,
                outcome: outcome.clone().unconfirmed(),
            });
        }
        self.history().publishes.push(Published {
            tag,
            queues: queues.to_vec(),
            interval,
            outcome,
        });
        is_acknowledged
    }

    pub(crate) async fn publish_unrecorded(
        &mut self,
        topic: Topic,
        queues: Vec<QueueName>,
        Outgoing { tag, group }: &Outgoing,
    ) -> (SendOutcome, Interval) {
        let body = (self.cluster.body)(*tag);
        let publication = publication(self.random.next_u64(), *tag, group.as_deref(), body);
        let request = request::publish(topic, publication, queues);
        let (outcome, interval) = self.attempt(self.cluster.timeout, request).await;
        let outcome = match outcome {
            Outcome::Done(mut sent) => self.send_outcome(Ok(sent.remove(0)), interval),
            Outcome::Unknown => SendOutcome::Unknown,
            Outcome::Rejected => SendOutcome::Rejected,
        };
        self.event(format_args!("published message {}: {outcome:?}", tag.0));
        (outcome, interval)
    }

    fn send_outcome(
        &self,
        result: Result<SentMessage, MessageError>,
        interval: Interval,
    ) -> SendOutcome {
        match result {
            Ok(sent) => SendOutcome::Acknowledged {
                id: sent.id,
                sequence: sent.sequence_number,
            },
            Err(MessageError::Throttled) => SendOutcome::Rejected,
            Err(error @ MessageError::Unavailable) => {
                self.record_failure(interval, error);
                SendOutcome::Unknown
            }
            Err(error) => {
                self.violate(
                    Rule::Client,
                    format!("a valid message was rejected: {error}"),
                );
                SendOutcome::Unknown
            }
        }
    }
}
