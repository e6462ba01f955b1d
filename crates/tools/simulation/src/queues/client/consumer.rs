//! A simulated consumer. It deletes most of the messages it receives, changes the visibility
//! timeout of some, and abandons others. Occasionally it disconnects during a receive.

use std::time::Duration;

use squorum_types::service::{
    ChangeVisibilityEntry, MessageError, ReceiveRequest, ReceivedMessage,
};
use tokio::time::sleep;

use super::{Call, CallOutcome, Client, TIMEOUT};
use crate::history::{
    CallNumber, Change, ChangeOutcome, Changed, EmptyReceive, Interval, QueueNumber,
    ReceiveUnknown, Received,
};
use crate::queues::body;
use crate::queues::plan::{arn_of, visibility_timeout_seconds};

/// Maximum number of times to try a delete. The same limit applies to receives that can be retried
/// with a `ReceiveRequestAttemptId`.
const ATTEMPTS_MAX: u64 = 4;
const WAIT_SECONDS_MAX: u64 = 3;

pub(super) struct Consumer {
    client: Client,
    number: u64,
    next_call: u64,
}

/// The parameters of a receive call.
struct ReceiveParams {
    queue: QueueNumber,
    request: ReceiveRequest,
    time_limit: Duration,
    is_disconnected: bool,
    call: CallNumber,
}

impl Consumer {
    pub(super) fn new(client: Client, number: u64) -> Consumer {
        Consumer {
            client,
            number,
            next_call: 0,
        }
    }

    pub(super) async fn run(mut self) {
        while !self.client.is_over() {
            let params = self.params();
            let attempts = match params.request.attempt_id.is_empty() {
                true => 1,
                false => ATTEMPTS_MAX,
            };
            let mut taken = None;
            for _ in 0..attempts {
                taken = self.receive(&params).await;
                if taken.is_some() {
                    break;
                }
            }
            for received in taken.unwrap_or_default() {
                self.process_message(received).await;
            }
        }
    }

    fn params(&mut self) -> ReceiveParams {
        let is_healed = self.client.is_healed();
        let queue = self.client.any_queue();
        self.next_call += 1;
        let call = CallNumber(self.next_call * 100 + self.number);
        let random = &mut self.client.random;
        let has_short_timeout = !is_healed && random.once_in(20);
        let visibility_timeout_seconds = match random.below(3) {
            0 => Some(visibility_timeout_seconds(random)),
            _ => None,
        };
        let time_limit = match has_short_timeout {
            true => Duration::from_millis(random.below(1_500)),
            false => TIMEOUT,
        };
        let has_attempt_id = random.once_in(3);
        let request = ReceiveRequest {
            messages_max: match is_healed {
                true => 10,
                false => 1 + random.below(10) as usize,
            },
            visibility_timeout_seconds,
            wait_time_seconds: match is_healed {
                true => Some(random.below(2) as u32),
                false => Some(random.below(WAIT_SECONDS_MAX + 1) as u32),
            },
            attempt_id: String::new(),
            interrupt: squorum_types::Interrupt::default(),
        };
        let is_disconnected = !is_healed && random.once_in(30);
        let attempt_id = match has_attempt_id && !is_disconnected && self.client.is_fifo(queue) {
            true => format!("attempt {}", call.0),
            false => String::new(),
        };
        ReceiveParams {
            queue,
            request: ReceiveRequest {
                attempt_id,
                ..request
            },
            time_limit,
            is_disconnected,
            call,
        }
    }

    /// Makes one receive attempt. Returns `None` if the attempt was rejected or its outcome is
    /// unknown.
    async fn receive(&mut self, params: &ReceiveParams) -> Option<Vec<Received>> {
        let queue = params.queue;
        let name = self.client.queue_name(queue);
        let make = |respond| Call::Receive {
            queue: name,
            request: params.request.clone(),
            is_disconnected: params.is_disconnected,
            respond,
        };
        let (call_outcome, interval) = self.client.call(params.time_limit, make).await;
        let (number, call) = (self.number, params.call.0);
        let recorder = self.client.shared.recorder.clone();
        match call_outcome {
            CallOutcome::Done(messages) if messages.is_empty() => {
                self.client.record_event(format_args!(
                    "consumer {number}: call {call} to queue {queue} returned no messages"
                ));
                recorder.record(|history| {
                    history
                        .empty_receives
                        .push(EmptyReceive { queue, interval });
                });
                Some(Vec::new())
            }
            CallOutcome::Done(messages) => Some(self.take(params, interval, messages)),
            CallOutcome::Unknown => {
                self.client.record_event(format_args!(
                    "consumer {number}: call {call} to queue {queue} failed"
                ));
                recorder.record(|history| {
                    history
                        .unknown_receives
                        .push(ReceiveUnknown { queue, interval });
                });
                None
            }
            CallOutcome::Rejected => None,
        }
    }

    /// Validates the messages in a response and records them in the history.
    fn take(
        &mut self,
        params: &ReceiveParams,
        interval: Interval,
        messages: Vec<ReceivedMessage>,
    ) -> Vec<Received> {
        let queue = params.queue;
        let attributes = &self.client.shared.plan.queues[queue].attributes;
        let seconds = params
            .request
            .visibility_timeout_seconds
            .unwrap_or(attributes.visibility_timeout_seconds);
        let is_fifo = self.client.is_fifo(queue);
        let mut received = Vec::new();
        for (position_in_response, message) in messages.into_iter().enumerate() {
            let Some(tag) = body::tag(&message.body) else {
                self.client.fault("a message body was corrupted".to_owned());
                continue;
            };
            self.client.record_event(format_args!(
                "consumer {}: call {} to queue {queue} returned message {} for {seconds} \
                 s, handle {}",
                self.number, params.call.0, tag.0, message.receipt_handle
            ));
            if let Some(wrong) = self.wrong_source(queue, &message) {
                self.client.fault(wrong);
            }
            if !is_fifo && message.group_id != body::tenant(tag) {
                let fault = format!(
                    "message {} has the wrong tenant {:?}",
                    tag.0, message.group_id
                );
                self.client.fault(fault);
            }
            received.push(Received {
                queue,
                origin: self.client.shared.plan.queues[queue]
                    .source
                    .unwrap_or(queue),
                tag,
                id: message.id,
                handle: message.receipt_handle,
                group: is_fifo.then_some(message.group_id),
                sequence: message.sequence_number,
                call: params.call,
                position_in_response,
                interval,
                visibility_timeout_ms: u64::from(seconds) * 1_000,
            });
        }
        let recorder = self.client.shared.recorder.clone();
        recorder.record(|history| history.receives.extend(received.iter().cloned()));
        received
    }

    /// Checks that a message from a dead-letter queue reports the correct source queue, and that
    /// other messages report none. Returns a description of the problem if the check fails.
    fn wrong_source(&self, queue: QueueNumber, message: &ReceivedMessage) -> Option<String> {
        let plan = &self.client.shared.plan;
        let expected = plan.queues[queue]
            .source
            .map_or_else(String::new, |source| {
                arn_of(&plan.queues[source].name).to_string()
            });
        let found = &message.dead_letter_source;
        (*found != expected).then(|| {
            format!("a message in queue {queue} has the wrong dead-letter source {found:?}")
        })
    }

    /// Processes a message in a randomly chosen way.
    async fn process_message(&mut self, received: Received) {
        if self.client.is_healed() {
            return self.delete(&received).await;
        }
        match self.client.random.below(20) {
            // Abandon the message so that it is redelivered.
            0 | 1 => {}
            // Delete the message only after its visibility timeout has expired.
            2 => {
                let late_ms = received.visibility_timeout_ms + self.client.random.below(500);
                sleep(Duration::from_millis(late_ms)).await;
                self.delete(&received).await;
            }
            3 | 4 => {
                let seconds = self.client.random.below(4) as u32;
                self.change_visibility(&received, seconds).await;
                if self.client.random.once_in(2) {
                    self.client.pause(200).await;
                    self.delete(&received).await;
                }
            }
            _ => {
                self.client.pause(60).await;
                self.delete(&received).await;
            }
        }
    }

    async fn delete(&mut self, received: &Received) {
        // Retry, because an undeleted message blocks the rest of its group in a FIFO queue.
        for _ in 0..ATTEMPTS_MAX {
            let (queue, handle) = (
                self.client.queue_name(received.queue),
                received.handle.clone(),
            );
            let make = |respond| Call::Delete {
                queue,
                handle,
                respond,
            };
            let outcome = self.change(received, Change::Delete, make).await;
            if outcome != ChangeOutcome::Unknown || self.client.random.once_in(3) {
                return;
            }
        }
    }

    async fn change_visibility(&mut self, received: &Received, seconds: u32) {
        let entry = ChangeVisibilityEntry {
            handle: received.handle.clone(),
            visibility_timeout_seconds: seconds,
            error: None,
        };
        let queue = self.client.queue_name(received.queue);
        let make = |respond| Call::ChangeVisibility {
            queue,
            entry,
            respond,
        };
        let ms = u64::from(seconds) * 1_000;
        self.change(received, Change::VisibilityTimeout { ms }, make)
            .await;
    }

    async fn change(
        &mut self,
        received: &Received,
        change: Change,
        make: impl FnOnce(crate::queues::call::ReplySender<Vec<Result<(), MessageError>>>) -> Call,
    ) -> ChangeOutcome {
        let (call_outcome, interval) = self.client.call(TIMEOUT, make).await;
        let outcome = match call_outcome {
            CallOutcome::Done(results) => self.outcome(&results, interval),
            CallOutcome::Unknown => ChangeOutcome::Unknown,
            CallOutcome::Rejected => ChangeOutcome::Rejected,
        };
        self.client.record_event(format_args!(
            "consumer {}: {change:?} for message {} of queue {}: {outcome:?}",
            self.number, received.tag.0, received.queue
        ));
        self.client.shared.recorder.record(|history| {
            history.changes.push(Changed {
                handle: received.handle.clone(),
                change,
                interval,
                outcome,
            });
        });
        outcome
    }

    fn outcome(&self, results: &[Result<(), MessageError>], interval: Interval) -> ChangeOutcome {
        match results {
            [Ok(())] => ChangeOutcome::Done,
            [Err(error @ MessageError::Unavailable)] => {
                self.client.record_failure(interval, error);
                ChangeOutcome::Unknown
            }
            [
                Err(
                    MessageError::Throttled
                    | MessageError::ReceiptHandleExpired
                    | MessageError::MessageNotAvailable,
                ),
            ] => ChangeOutcome::Rejected,
            other => {
                self.client.fault(format!(
                    "unexpected response to a delete or visibility change: {other:?}"
                ));
                ChangeOutcome::Unknown
            }
        }
    }
}
