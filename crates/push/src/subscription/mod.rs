//! Delivers the notifications in a subscription's delivery queue to a URL or a function.
//!
//! A retry is a change of the message's visibility timeout. The delay is computed from the receive
//! count, so the schedule continues when another node becomes the runner.

mod challenge;
mod dead_letter;
mod http;
mod refusal;

use std::sync::Arc;
use std::time::Duration;

use parking_lot::Mutex;
use prost::Message;
use squorum_functions::{CallResult, EndpointUrl, PushHost};
use squorum_proto::push::QueuedNotification;
use squorum_proto::topic::{Notification, Subscription, Topic};
use squorum_records::TypedRecords;
use squorum_shares::Share;
use squorum_topics::{DeliveryPolicy, SubscriptionArn, notification, records};
use squorum_types::MessageId;
use squorum_types::cause::CauseKind;
use squorum_types::service::ReceivedMessage;
use tokio::time::{Instant, sleep_until};

pub use self::dead_letter::DeadLetterPolicy;
use self::http::Authentication;
pub(crate) use self::http::{CONCURRENCY_MAX, HttpDelivery};
use self::refusal::Refusals;
use crate::dispatch::{Concurrency, Feedback, Held};
use crate::function::RemoteFunction;
use crate::{
    Batch, Budget, Consumer, Failure, Function, Invocation, Outcome, Plan, Recorder, Source, Turn,
};

/// Time before we try again if the cluster could not complete a step of the delivery.
const RETRY_DELAY: Duration = Duration::from_secs(20);

/// The slot for one call, and a second one if the call is an additional HTTP request.
type Slot = (Arc<Share>, Option<Share>);

#[derive(Debug)]
pub(crate) enum Endpoint {
    Url(EndpointUrl, HttpDelivery),
    Function(RemoteFunction),
}

pub(crate) struct SubscriptionConsumer {
    host: Arc<dyn PushHost>,
    arn: SubscriptionArn,
    endpoint: Endpoint,
    may_dead_letter: DeadLetterPolicy,
    plan: Plan,
    /// The time at which the last delivery started. Used to apply the throttle policy.
    last_start: Mutex<Option<Instant>>,
    /// The interval between deliveries that the throttle policy requires, as last read.
    interval: Mutex<Duration>,
    authentication: Mutex<Authentication>,
    refusals: Mutex<Refusals>,
}

/// A notification, together with the subscription's current settings.
struct Pending {
    subscription: SubscriptionArn,
    id: MessageId,
    notification: Notification,
    is_raw: bool,
    policy: DeliveryPolicy,
    dead_letter_queue: String,
}

/// The result of an attempt to deliver a notification.
enum Attempt {
    Delivered,
    /// The attempt failed, and is repeated if the delivery policy allows it.
    Failed(Failure),
    /// The endpoint rejected the notification, so repeating the attempt is pointless.
    Rejected(Failure),
    /// The function is down or throttled. This does not count as an attempt.
    Postponed,
    /// The function does not exist or denies the call. The notification becomes a dead letter if
    /// that is possible, and otherwise waits. The turn is kept until that has been decided.
    Refused(String, Turn),
}

impl Pending {
    fn is_confirmation(&self) -> bool {
        !self.notification.confirmation_type.is_empty()
    }
}

impl SubscriptionConsumer {
    pub(crate) fn new(
        host: Arc<dyn PushHost>,
        arn: SubscriptionArn,
        endpoint: Endpoint,
        may_dead_letter: DeadLetterPolicy,
        budget: Budget,
        recorder: Recorder,
    ) -> Self {
        let (timeout, concurrency) = match &endpoint {
            Endpoint::Url(..) => (
                http::TIMEOUT,
                Concurrency {
                    initial: CONCURRENCY_MAX,
                    max: CONCURRENCY_MAX,
                },
            ),
            Endpoint::Function(it) => (
                it.settings().timeout,
                Concurrency::rising_to(it.settings().concurrency),
            ),
        };
        SubscriptionConsumer {
            host,
            arn,
            endpoint,
            may_dead_letter,
            plan: Plan {
                batch_size: 1,
                window: Duration::ZERO,
                timeout,
                concurrency,
                budget,
                recorder,
            },
            last_start: Mutex::default(),
            interval: Mutex::default(),
            authentication: Mutex::default(),
            refusals: Mutex::default(),
        }
    }

    /// Decodes a message and reads the subscription's settings. Returns `None` if the subscription
    /// has been cancelled, so that the message must be discarded.
    async fn prepare(&self, message: &ReceivedMessage) -> Result<Option<Pending>, String> {
        let queued = QueuedNotification::decode(message.body.clone());
        let queued = queued.map_err(|error| format!("cannot decode a notification: {error}"))?;
        let mut notification = queued.notification.unwrap_or_default();
        let read = || {
            let found = self
                .host
                .get::<Subscription>(&records::subscription(&self.arn.to_string()));
            let is_wanted = |it: &Subscription| {
                !it.is_deactivated || !notification.confirmation_type.is_empty()
            };
            found.map(|found| found.map(|record| record.value).filter(is_wanted))
        };
        let mut subscription = read().map_err(|error| error.to_string())?;
        if subscription.is_none() {
            // This node's records may not show yet that the subscription has been restored.
            self.host
                .catch_up()
                .await
                .map_err(|error| error.to_string())?;
            subscription = read().map_err(|error| error.to_string())?;
        }
        let Some(subscription) = subscription else {
            return Ok(None);
        };
        if subscription.is_authenticated {
            // Unsubscribing requires a signature, so a token in the link would do nothing.
            notification.unsubscribe_key.clear();
        }
        let policy = self.policy(&subscription)?;
        let rate = policy.deliveries_per_second_max;
        *self.interval.lock() = rate.map_or(Duration::ZERO, |it| {
            Duration::from_secs_f64(1.0 / it.max(1) as f64)
        });
        // A dead letter that SQS could not hold in raw form has lost its flag.
        let is_raw = match notification.is_invalid_raw {
            true => subscription.is_raw,
            false => queued.is_raw,
        };
        Ok(Some(Pending {
            subscription: self.arn.clone(),
            id: message.id,
            notification,
            is_raw,
            policy,
            dead_letter_queue: subscription.dead_letter_queue,
        }))
    }

    fn policy(&self, subscription: &Subscription) -> Result<DeliveryPolicy, String> {
        if let Endpoint::Function(_) = self.endpoint {
            return Ok(DeliveryPolicy::for_function(&subscription.delivery_policy));
        }
        let topic = self
            .host
            .get::<Topic>(&records::topic(&self.arn.topic.to_string()));
        let topic = topic.map_err(|error| error.to_string())?;
        let of_topic = topic
            .as_ref()
            .and_then(|it| it.value.attributes.get("DeliveryPolicy"));
        let of_topic = of_topic.map_or("", String::as_str);
        Ok(DeliveryPolicy::effective(
            of_topic,
            &subscription.delivery_policy,
        ))
    }

    async fn attempt(&self, pending: &Pending, mut slot: Slot, turn: Turn) -> Attempt {
        let (recorder, started_at) = (&self.plan.recorder, Instant::now());
        let function = match &self.endpoint {
            Endpoint::Function(function) => function,
            Endpoint::Url(url, delivery) => {
                let attempt = delivery.deliver(url, &self.authentication, pending).await;
                let (result, feedback) = match &attempt {
                    Attempt::Failed(it) | Attempt::Rejected(it) => {
                        (CallResult::Error(&it.reason), Feedback::Neutral)
                    }
                    _ => (CallResult::Success, Feedback::Success),
                };
                recorder.call(result, started_at);
                turn.report(feedback);
                return attempt;
            }
        };
        let event = notification::lambda_event(&pending.notification, pending.id, self.arn.id);
        let outcome = function.invoke(&mut slot.0, Invocation::event(event)).await;
        recorder.call(outcome.call_result(), started_at);
        let status = match outcome {
            Outcome::Unavailable { status, .. } => status,
            _ => None,
        };
        let is_refused = self
            .refusals
            .lock()
            .record(status, started_at, Instant::now());
        let (attempt, feedback) = match outcome {
            Outcome::Unavailable { reason, .. } if is_refused => {
                return Attempt::Refused(reason, turn);
            }
            Outcome::Returned(_) => (Attempt::Delivered, Feedback::Success),
            Outcome::Failed(reason) => (Attempt::Failed(reason), Feedback::Neutral),
            Outcome::Unavailable { retry_after, .. } => {
                (Attempt::Postponed, Feedback::Unavailable { retry_after })
            }
        };
        turn.report(feedback);
        attempt
    }

    /// Disposes of a notification that cannot be delivered. The dead letter is sent before the
    /// original is deleted, so a crash in between duplicates the notification but cannot lose it.
    async fn give_up(
        &self,
        batch: &Batch<impl Source>,
        held: &Held,
        pending: Pending,
        (kind, failure): (CauseKind, Failure),
    ) {
        let (recorder, error) = (&self.plan.recorder, &failure.reason);
        if !pending.is_confirmation() {
            let sent = self.send_dead_letter(pending, &held.message, kind, failure.cause());
            match Box::pin(sent).await {
                Ok(Ok(())) => recorder.count(|it| &it.dead_letters, 1),
                Ok(Err(reason)) => {
                    let reason = format!("{error}, and {reason}");
                    recorder.dropped(&reason, self.host.record_drop(&self.arn, &reason));
                }
                Err(failure) => {
                    recorder.failure(&format!("cannot send to the dead-letter queue: {failure}"));
                    batch.hide([held], |_| RETRY_DELAY).await;
                    return;
                }
            }
        }
        batch.delete([&held.message]).await;
    }

    /// Moves a notification that the function has refused to the dead-letter queue. Returns `false`
    /// if the notification has to wait instead.
    async fn divert(&self, held: &Held, pending: Pending, error: &str, turn: Turn) -> bool {
        let recorder = &self.plan.recorder;
        let sent = self.send_dead_letter(pending, &held.message, CauseKind::Rejected, error);
        let obstacle = match Box::pin(sent).await {
            Ok(Ok(())) => {
                recorder.count(|it| &it.failed, 1);
                recorder.count(|it| &it.dead_letters, 1);
                // The job speeds up, so that a backlog reaches the dead-letter queue quickly.
                turn.report(Feedback::Success);
                return true;
            }
            Ok(Err(reason)) => reason.to_string(),
            Err(failure) => format!("its dead-letter queue cannot be reached: {failure}"),
        };
        recorder.explain(&format!(
            "{error}; the notification waits because {obstacle}"
        ));
        self.refusals.lock().pause(Instant::now());
        turn.report(Feedback::Error);
        false
    }
}

impl Consumer for SubscriptionConsumer {
    type Slot = Slot;

    fn plan(&self) -> &Plan {
        &self.plan
    }

    async fn reserve(&self, is_first: bool) -> Slot {
        let next_start = self.last_start.lock().map(|at| at + *self.interval.lock());
        let next_start = next_start.max(self.refusals.lock().paused_until());
        if let Some(at) = next_start.filter(|at| *at > Instant::now()) {
            sleep_until(at).await;
        }
        let slot = match &self.endpoint {
            Endpoint::Url(_, delivery) => {
                delivery.reserve(self.plan.budget.claimant, is_first).await
            }
            Endpoint::Function(function) => (function.reserve().await, None),
        };
        *self.last_start.lock() = Some(Instant::now());
        slot
    }

    async fn consume<S: Source>(&self, slot: Slot, mut batch: Batch<S>, turn: Turn) {
        let (messages, recorder) = (batch.take(), &self.plan.recorder);
        let held = &messages[0];
        let pending = match self.prepare(&held.message).await {
            Ok(Some(pending)) => pending,
            Ok(None) => {
                batch.confirm();
                return batch.delete([&held.message]).await;
            }
            Err(reason) => {
                recorder.failure(&reason);
                turn.report(Feedback::Unavailable { retry_after: None });
                return batch.restore(&messages).await;
            }
        };
        let (error, delay) = match self.attempt(&pending, slot, turn).await {
            Attempt::Postponed => return batch.restore(&messages).await,
            Attempt::Refused(error, turn) => {
                if !self.divert(held, pending, &error, turn).await {
                    return batch.restore(&messages).await;
                }
                batch.confirm();
                return batch.delete([&held.message]).await;
            }
            Attempt::Delivered => {
                batch.confirm();
                recorder.count(|it| &it.delivered, usize::from(!pending.is_confirmation()));
                return batch.delete([&held.message]).await;
            }
            Attempt::Failed(error) => (
                (CauseKind::Error, error),
                pending
                    .policy
                    .retries
                    .delay_after(held.message.receive_count),
            ),
            Attempt::Rejected(error) => ((CauseKind::Rejected, error), None),
        };
        batch.confirm();
        recorder.count(|it| &it.failed, 1);
        match delay {
            Some(delay) => drop(batch.hide([held], |_| delay).await),
            None => self.give_up(&batch, held, pending, error).await,
        }
    }
}
