use std::rc::Rc;
use std::time::{Duration, Instant};

use crate::backend::{Outcome, Receiver};
use crate::measurement::Operation;
use crate::run::Shared;
use crate::tag::Tag;

const RETRY_PAUSE: Duration = Duration::from_millis(20);
/// The error codes with which a server may reject a receipt handle that has expired.
const HANDLE_ERRORS: [&str; 2] = ["ReceiptHandleIsInvalid", "InvalidParameterValue"];

struct Received<H> {
    handle: H,
    /// The message's tag, or `None` if it was sent by another run.
    tag: Option<Tag>,
}

/// A connection that receives and deletes messages.
struct Consumer<R: Receiver> {
    shared: Rc<Shared>,
    receiver: R,
    /// The messages from the last receive that have not been deleted yet.
    messages: Vec<Received<R::Handle>>,
    /// The messages that no benchmark has sent. They are never deleted.
    strangers: Vec<R::Handle>,
    /// The time at which the last receive started.
    called_at: Instant,
}

/// Receives and deletes messages until the run has ended and the queue appears to be empty. Failed
/// deletes are retried.
pub(crate) async fn consume(shared: Rc<Shared>, receiver: impl Receiver) {
    let mut consumer = Consumer {
        shared: shared.clone(),
        receiver,
        messages: Vec::new(),
        strangers: Vec::new(),
        called_at: Instant::now(),
    };
    while !shared.consumers_overdue() && !shared.is_queue_in_use.get() {
        shared.receiving.update(|count| count + 1);
        let is_received = consumer.receive().await;
        shared.receiving.update(|count| count - 1);
        let has_messages = !consumer.messages.is_empty();
        consumer.delete_all().await;
        if !has_messages && shared.consumers_stopped() {
            break;
        }
        if !is_received {
            tokio::time::sleep(RETRY_PAUSE).await;
        }
    }
    // A receive that is still waiting would get the messages again, and raise their receive counts.
    while !consumer.strangers.is_empty() && shared.receiving.get() > 0 {
        tokio::time::sleep(RETRY_PAUSE).await;
    }
    for handle in consumer.strangers {
        consumer.receiver.release(handle).await;
    }
}

impl<R: Receiver> Consumer<R> {
    /// Receives one batch. Returns `true` if the request succeeded.
    async fn receive(&mut self) -> bool {
        let (shared, messages) = (&self.shared, &mut self.messages);
        messages.clear();
        let called_at = Instant::now();
        self.called_at = called_at;
        let endpoint = self.receiver.endpoint();
        let received = self.receiver.receive(|handle, body| {
            let now = Instant::now();
            let tag = shared.ledger.borrow_mut().receive(body, called_at, now);
            if tag.is_none() && Tag::parse(body).is_none() {
                shared.abandon_queue();
                return self.strangers.push(handle);
            }
            if let Some(tag) = tag.filter(|_| !shared.workload.drains_existing_messages()) {
                let due = shared.started + Duration::from_micros(tag.due_us);
                let elapsed = now.saturating_duration_since(due);
                let mut measurement = shared.measurement.borrow_mut();
                measurement.record(Operation::EndToEnd, endpoint, elapsed);
            }
            shared.last_receive.set(now);
            messages.push(Received { handle, tag });
        });
        if let Err(reason) = received.await {
            shared.last_failed_receive.set(Instant::now());
            shared.errors.borrow_mut().add(reason);
            return false;
        }
        if !messages.is_empty() {
            let mut measurement = shared.measurement.borrow_mut();
            measurement.record(Operation::Receive, endpoint, called_at.elapsed());
        }
        true
    }

    async fn delete_all(&mut self) {
        let began = Instant::now();
        while !self.messages.is_empty() {
            let handles = self.messages.iter().map(|message| &message.handle);
            let outcome = self.receiver.delete(handles).await;
            if self.record_outcome(outcome, began) {
                continue;
            }
            tokio::time::sleep(RETRY_PAUSE).await;
            if self.shared.consumers_overdue() {
                return;
            }
        }
    }

    /// Records the outcome of a delete and returns `true` if it fully succeeded. Messages that need
    /// a retry remain in `self.messages`.
    fn record_outcome(&mut self, outcome: Outcome, began: Instant) -> bool {
        let (shared, messages) = (&self.shared, &mut self.messages);
        let now = Instant::now();
        let done = |message: &Received<R::Handle>| {
            shared.ledger.borrow_mut().delete(message.tag, now);
            shared.last_delete.set(now);
            shared.backlog.release(1);
        };
        let reason = match outcome {
            Outcome::Done => {
                let mut measurement = shared.measurement.borrow_mut();
                measurement.record(Operation::Delete, self.receiver.endpoint(), began.elapsed());
                messages.drain(..).for_each(|message| done(&message));
                return true;
            }
            Outcome::Partial { failed, reason } => {
                let mut positions = 0..;
                messages.retain(|message| {
                    let position = positions.next();
                    match failed
                        .iter()
                        .find(|failure| Some(failure.position) == position)
                    {
                        None => {
                            done(message);
                            false
                        }
                        // Don't retry if the server rejected the receipt handle permanently. The
                        // message will be redelivered later with a new handle.
                        Some(failure) => !failure.is_permanent,
                    }
                });
                reason
            }
            Outcome::Rejected {
                is_permanent,
                reason,
            } => {
                if is_permanent {
                    messages.clear();
                }
                reason
            }
            Outcome::Unknown { reason } => reason,
        };
        let may_have_expired = now - self.called_at >= shared.workload.visibility_timeout;
        let is_handle_rejected = HANDLE_ERRORS.iter().any(|code| reason.contains(code));
        if !(may_have_expired && is_handle_rejected && messages.is_empty()) {
            shared.errors.borrow_mut().add(reason);
        }
        false
    }
}
