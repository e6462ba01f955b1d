//! Receives, deletes, extends and counts messages, and records each call in the history.

use std::time::Duration;
use std::{iter, slice};

use squorum_types::service::{MessageError, ReceiveRequest, ReceivedMessage};

use super::front_end::arn_of;
use super::request::{self, PerMessage, ServiceRequest};
use super::{Client, Outcome, body};
use crate::history::{
    CallNumber, Change, ChangeOutcome, Counted, EmptyReceive, Interval, QueueNumber,
    ReceiveUnknown, Received, Tag,
};
use crate::oracle::Rule;

/// The parameters of a receive. A retry with the same attempt ID uses them again.
pub(crate) struct Receive {
    pub(crate) queue: QueueNumber,
    pub(crate) request: ReceiveRequest,
    pub(crate) time_limit: Duration,
    /// See [`request::receive`].
    pub(crate) is_disconnected: bool,
    pub(crate) call: CallNumber,
}

impl<Layer> Client<Layer> {
    pub(crate) fn plan_receive(&self, queue: QueueNumber, request: ReceiveRequest) -> Receive {
        Receive {
            queue,
            request,
            time_limit: self.cluster.timeout,
            is_disconnected: false,
            call: CallNumber(self.history().next_number()),
        }
    }

    /// Returns `None` if the receive was rejected or its outcome is unknown.
    pub(crate) async fn receive(&mut self, receive: &Receive) -> Option<Vec<Received>> {
        let (queue, name) = (receive.queue, self.queue_name(receive.queue));
        let request = request::receive(name, receive.request.clone(), receive.is_disconnected);
        match self.attempt(receive.time_limit, request).await {
            (Outcome::Done(messages), interval) => {
                Some(self.record_receive(receive, interval, messages))
            }
            (Outcome::Unknown, interval) => {
                self.event(format_args!("a receive from queue {queue} failed"));
                let unknown = ReceiveUnknown { queue, interval };
                self.history().unknown_receives.push(unknown);
                None
            }
            (Outcome::Rejected, _) => None,
        }
    }

    /// Validates the messages in a response and records them.
    pub(crate) fn record_receive(
        &self,
        receive: &Receive,
        interval: Interval,
        messages: Vec<ReceivedMessage>,
    ) -> Vec<Received> {
        let (queue, call) = (receive.queue, receive.call);
        if messages.is_empty() {
            self.event(format_args!("call {} found queue {queue} empty", call.0));
            let empty = EmptyReceive { queue, interval };
            self.history().empty_receives.push(empty);
        }
        let plan = self.history().queues[queue].clone();
        let seconds = receive.request.visibility_timeout_seconds;
        let seconds = seconds.unwrap_or(plan.attributes.visibility_timeout_seconds);
        let mut received = Vec::new();
        for (position_in_response, message) in messages.into_iter().enumerate() {
            let Some(tag) = body::tag(&message.body) else {
                self.violate(Rule::Client, "a message body was corrupted");
                continue;
            };
            self.event(format_args!(
                "call {} to queue {queue} returned message {} for {seconds} s, handle {}",
                call.0, tag.0, message.receipt_handle
            ));
            self.check_attributes(queue, tag, &message);
            received.push(Received {
                queue,
                origin: plan.source.unwrap_or(queue),
                tag,
                id: message.id,
                handle: message.receipt_handle,
                group: plan.attributes.is_fifo().then_some(message.group_id),
                sequence: message.sequence_number,
                sent_at: message.sent_at,
                call,
                position_in_response,
                interval,
                visibility_timeout_ms: u64::from(seconds) * 1_000,
            });
        }
        self.history().receives.extend(received.iter().cloned());
        received
    }

    /// Checks the tenant, and that a message names a source queue exactly if it is a dead letter.
    fn check_attributes(&self, queue: QueueNumber, tag: Tag, message: &ReceivedMessage) {
        let source = self.history().queues[queue].source;
        let source = source.map(|it| arn_of(&self.queue_name(it)).to_string());
        let wrong = |what, found| format!("message {} has the wrong {what} {found:?}", tag.0);
        if message.dead_letter_source != source.unwrap_or_default() {
            self.violate(Rule::Client, wrong("source", &message.dead_letter_source));
        }
        if !self.is_fifo(queue) && message.group_id != body::tenant(tag) {
            self.violate(Rule::Client, wrong("tenant", &message.group_id));
        }
    }

    /// Deletes messages of one queue.
    pub(crate) async fn delete(&mut self, messages: &[Received]) -> Vec<ChangeOutcome> {
        if messages.is_empty() {
            return Vec::new();
        }
        self.change(messages, Change::Delete, self.deletion(messages))
            .await
    }

    /// Returns the request that deletes at least one message of one queue.
    pub(crate) fn deletion(&self, messages: &[Received]) -> ServiceRequest<PerMessage<()>> {
        let handles = messages.iter().map(|it| it.handle.clone()).collect();
        request::delete(self.queue_name(messages[0].queue), handles)
    }

    pub(crate) async fn change_visibility(&mut self, message: &Received, seconds: u32) {
        let queue = self.queue_name(message.queue);
        let request = request::change_visibility(queue, &message.handle, seconds);
        let ms = u64::from(seconds) * 1_000;
        let change = Change::VisibilityTimeout { ms };
        self.change(slice::from_ref(message), change, request).await;
    }

    async fn change(
        &mut self,
        messages: &[Received],
        change: Change,
        request: ServiceRequest<PerMessage<()>>,
    ) -> Vec<ChangeOutcome> {
        let (outcome, interval) = self.attempt(self.cluster.timeout, request).await;
        let outcomes = match outcome {
            Outcome::Done(results) => {
                assert_eq!(results.len(), messages.len(), "each handle has one result");
                let results = results.into_iter();
                results
                    .map(|it| self.change_outcome(it, interval))
                    .collect()
            }
            Outcome::Unknown => vec![ChangeOutcome::Unknown; messages.len()],
            Outcome::Rejected => vec![ChangeOutcome::Rejected; messages.len()],
        };
        for (message, &outcome) in iter::zip(messages, &outcomes) {
            let (tag, queue) = (message.tag.0, message.queue);
            self.event(format_args!(
                "{change:?} for message {tag} of queue {queue}: {outcome:?}"
            ));
            let changed = message.changed(change, interval, outcome);
            self.history().changes.push(changed);
        }
        outcomes
    }

    fn change_outcome(&self, result: Result<(), MessageError>, during: Interval) -> ChangeOutcome {
        match result {
            Ok(()) => ChangeOutcome::Done,
            Err(error @ MessageError::Unavailable) => {
                self.record_failure(during, error);
                ChangeOutcome::Unknown
            }
            Err(
                MessageError::Throttled
                | MessageError::ReceiptHandleExpired
                | MessageError::MessageNotAvailable,
            ) => ChangeOutcome::Rejected,
            Err(error) => {
                self.violate(
                    Rule::Client,
                    format!("a valid handle was rejected: {error}"),
                );
                ChangeOutcome::Unknown
            }
        }
    }

    /// Returns the number of messages in a queue, in all states.
    pub(crate) async fn count(&mut self, queue: QueueNumber) -> Option<u64> {
        let began_ms = self.now_ms();
        let messages = self.request(request::count(self.queue_name(queue))).await?;
        self.event(format_args!("queue {queue} has {messages} messages"));
        let interval = self.since(began_ms);
        self.history().counts.push(Counted {
            queue,
            messages,
            interval,
        });
        Some(messages)
    }

    /// Returns `true` if the queues with numbers below `queues` are known to be empty.
    pub(crate) async fn are_empty(&mut self, queues: usize) -> bool {
        for queue in (0..queues).rev() {
            if self.count(queue).await != Some(0) {
                return false;
            }
        }
        true
    }
}
