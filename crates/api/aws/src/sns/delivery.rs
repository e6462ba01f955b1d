//! Determines which queues should receive a published message. This happens before the message is
//! proposed to the Raft log.

use std::sync::Arc;

use squorum_pipeline::AccessError;
use squorum_pipeline::{AccessRequest, Background, Call, Pipeline, Requirement, Resource};
use squorum_policy::{Identity, Principal};
use squorum_proto::topic::{Notification, Protocol, SubscriptionIds};
use squorum_topics::{
    Publish, Recipient, SERVICE_PRINCIPAL, SubscriptionArn, SubscriptionId, TopicArn, notification,
};
use squorum_types::cause::{Cause, CauseKind};
use squorum_types::service::Authorized;
use squorum_types::service::{KeyDenial, QueueInfo, ServiceError};
use squorum_types::{Claimant, MessageId, QueueArn};
use thiserror::Error;

use super::Sns;
use super::catalog::{ParsedTopic, Subscriber};
use super::error::SnsError;
use super::metrics::TopicCounts;
use super::target::KIND;
use super::topic::Topic;
use super::validation::message::ValidatedMessage;
use crate::offload::Pacer;
use squorum_pipeline::Backend;

const SEND: &str = "sqs:SendMessage";

/// The reason why a message cannot be delivered to a queue. As on AWS, these failures are not
/// retried.
#[derive(Clone, Copy, Debug, Error)]
pub(super) enum DeliveryFailure {
    #[error("the queue does not exist")]
    NoQueue,
    #[error("the queue's policy does not allow the topic to send messages")]
    Forbidden,
    /// The KMS denied access to the queue's key. A message is never dropped for this reason. If the
    /// message cannot be sent to a dead-letter queue, the whole publish request fails.
    #[error("the KMS denied access to the queue's key")]
    KeyDenied(KeyDenial),
    #[error(
        "the message has more than 10 attributes or contains characters that SQS does not allow"
    )]
    Content,
}

/// Summarizes what happened to a published message across all of the topic's subscriptions.
#[derive(Debug, Default)]
pub(crate) struct DeliveryOutcome {
    counts: TopicCounts,
    dropped: Vec<DroppedCopy>,
}

/// A copy that neither the subscribed queue nor a dead-letter queue accepted.
#[derive(Debug)]
struct DroppedCopy {
    subscription: SubscriptionId,
    queue: QueueArn,
    failure: DeliveryFailure,
    has_dead_letter_queue: bool,
}

impl DeliveryOutcome {
    fn new(message: &ValidatedMessage) -> DeliveryOutcome {
        let mut outcome = DeliveryOutcome::default();
        outcome.counts.published = 1;
        outcome.counts.published_bytes = message.size_bytes as u64;
        outcome
    }

    /// Updates the metrics for a published message, and reports the copies that were dropped.
    pub(crate) fn record(&self, sns: &Sns, service: &dyn Backend, topic: &TopicArn) {
        sns.metrics.add(topic, &self.counts);
        for copy in &self.dropped {
            let subscription = SubscriptionArn {
                topic: topic.clone(),
                id: copy.subscription,
            };
            let (queue, failure) = (&copy.queue, copy.failure);
            let reason = match copy.has_dead_letter_queue {
                true => format!("{failure}, and the dead-letter queue cannot accept it either"),
                false => format!("{failure}, and the subscription has no dead-letter queue"),
            };
            if let Some(dropped) = service.record_drop(&subscription, &reason) {
                tracing::warn!(%topic, %queue, %reason, dropped, "dropped a message that could not be delivered to a subscribed queue");
            }
        }
    }
}

/// Builds the messages of a topic, for a request or for a schedule.
pub(crate) struct Publisher<'a> {
    pub(crate) background: Background<'a>,
    pub(crate) sns: &'a Sns,
    /// The scheme and host for the links in notifications.
    pub(crate) base_url: &'a str,
    /// The caller whose share of the threads is used for filtering and signing.
    pub(crate) claimant: Claimant,
}

impl Publisher<'_> {
    /// Adds the recipients to messages. Returns the request to commit, and the ID and the outcome of
    /// each message.
    pub(super) async fn address(
        &self,
        parsed_topic: &Authorized<Arc<ParsedTopic>>,
        messages: Vec<ValidatedMessage>,
    ) -> Result<(Authorized<Publish>, Vec<(MessageId, DeliveryOutcome)>), SnsError> {
        let (mut publications, mut outcomes) = (Vec::new(), Vec::new());
        let (mut pacer, mut variants) = (Pacer::start(), Vec::new());
        for mut message in messages {
            pacer.pace().await;
            let mut outcome = DeliveryOutcome::new(&message);
            for mut variant in message.split_by_protocol() {
                if parsed_topic
                    .subscribers
                    .iter()
                    .any(|it| variant.protocols.includes(it))
                {
                    Box::pin(self.add_recipients(parsed_topic, &mut variant, &mut outcome)).await?;
                    variants.push(variant.publication);
                }
            }
            self.add_recipients(parsed_topic, &mut message, &mut outcome)
                .await?;
            outcomes.push((message.publication.id, outcome));
            publications.push(message.publication);
        }
        // The texts for other protocols are part of the same atomic publish, but have no own results.
        publications.append(&mut variants);
        let publish = parsed_topic.clone().map(|it| Publish {
            topic_id: it.topic.id(),
            shard: it.topic.shard(),
            deduplication_key: it.topic.record.value.deduplication_key,
            publications,
        });
        Ok((publish, outcomes))
    }

    /// Determines which queues should receive a message, and adds them to the message's list of
    /// recipients. This also signs the message, unless all matching subscriptions use raw delivery
    /// and therefore need no signature.
    async fn add_recipients(
        &self,
        parsed_topic: &Arc<ParsedTopic>,
        message: &mut ValidatedMessage,
        outcome: &mut DeliveryOutcome,
    ) -> Result<(), SnsError> {
        let topic = &parsed_topic.topic;
        let notification = &message.publication.notification;
        let filtering = &self.sns.filtering;
        let mut matching = filtering
            .select(self.claimant, parsed_topic, notification)
            .await?;
        matching.retain(|it| message.protocols.includes(it));
        let candidates = parsed_topic.subscribers.iter();
        let candidates = candidates
            .filter(|it| message.protocols.includes(it))
            .count();
        outcome.counts.filtered_out += (candidates - matching.len()) as u64;
        // A raw message that SQS cannot hold is wrapped in an envelope if it becomes a dead letter.
        let is_invalid_raw =
            !message.is_valid_raw && matching.iter().any(|it| it.protocol != Protocol::Sqs);
        message.publication.notification.is_invalid_raw = is_invalid_raw;
        let needs_envelope = |it: &&Subscriber| {
            !it.is_raw || (!message.is_valid_raw && it.dead_letter_queue.is_some())
        };
        if is_invalid_raw || matching.iter().any(needs_envelope) {
            self.complete_envelope(topic, message).await?;
            self.add_unsubscribe_key(topic, &matching, &mut message.publication.notification);
        } else {
            message.publication.notification.attributes.clear();
        }
        let mut pacer = Pacer::start();
        for subscriber in matching {
            pacer.pace().await;
            let recipient = if subscriber.protocol == Protocol::Sqs {
                let is_valid = !subscriber.is_raw || message.is_valid_raw;
                self.subscribed_queue(&topic.arn, subscriber, is_valid, outcome)
                    .await?
            } else {
                let recipient = self.delivery_queue(subscriber).await?;
                outcome.counts.delivered += u64::from(recipient.is_some());
                outcome.counts.queued += u64::from(recipient.is_some());
                recipient
            };
            message.publication.recipients.extend(recipient);
        }
        Ok(())
    }

    /// Returns the recipient for a subscriber whose endpoint is a queue. This is its dead-letter queue
    /// if the subscribed queue does not accept the message.
    async fn subscribed_queue(
        &self,
        topic: &TopicArn,
        subscriber: &Subscriber,
        is_valid: bool,
        outcome: &mut DeliveryOutcome,
    ) -> Result<Option<Recipient>, SnsError> {
        let mut queue = self.recipient(topic, &subscriber.queue, is_valid).await?;
        outcome.counts.delivered += u64::from(queue.is_ok());
        let cause = queue.as_ref().err().map(|failure| Cause {
            kind: CauseKind::Rejected,
            at: self.background.backend.now(),
            text: failure.to_string(),
        });
        if let (Err(_), Some(dead_letters)) = (&queue, &subscriber.dead_letter_queue) {
            queue = match self.recipient(topic, dead_letters, true).await? {
                fallback @ (Ok(_) | Err(DeliveryFailure::KeyDenied(_))) => fallback,
                Err(_) => queue,
            };
            outcome.counts.dead_letters += u64::from(queue.is_ok());
        }
        match queue {
            Ok(queue) => Ok(Some(Recipient {
                queue,
                subscription: subscriber.id,
                is_raw: subscriber.is_raw && is_valid,
                cause,
            })),
            Err(DeliveryFailure::KeyDenied(rejection)) => {
                let queue = subscriber.queue.name.to_string();
                Err(SnsError::KeyDenied { rejection, queue })
            }
            Err(failure) => {
                outcome.counts.dropped += 1;
                outcome.dropped.push(DroppedCopy {
                    subscription: subscriber.id,
                    queue: subscriber.queue.clone(),
                    failure,
                    has_dead_letter_queue: subscriber.dead_letter_queue.is_some(),
                });
                Ok(None)
            }
        }
    }

    /// Returns the recipient for a subscriber whose endpoint is a URL or a function. Its delivery
    /// queue accepts any message from the topic, but does not exist until `Subscribe` has completed.
    async fn delivery_queue(&self, subscriber: &Subscriber) -> Result<Option<Recipient>, SnsError> {
        match self.background.backend.recipient(&subscriber.queue).await {
            Err(ServiceError::QueueDoesNotExist) => Ok(None),
            found => Ok(Some(Recipient {
                queue: Authorized::new(found?),
                subscription: subscriber.id,
                is_raw: subscriber.is_raw,
                cause: None,
            })),
        }
    }

    /// Fills in the fields that appear only in the JSON envelope, such as the signature.
    async fn complete_envelope(
        &self,
        topic: &Topic,
        message: &mut ValidatedMessage,
    ) -> Result<(), SnsError> {
        let (id, stored) = (
            message.publication.id,
            &mut message.publication.notification,
        );
        stored.published_at_ms = self.background.backend.now().0;
        stored.base_url = self.base_url.to_owned();
        if !topic.arn.is_fifo() {
            let (unsigned, version) = (stored.clone(), topic.signature_version());
            let signed =
                self.sns
                    .signing
                    .sign(self.background.backend, self.claimant, move |signer| {
                        notification::sign(&unsigned, id, signer, version)
                    });
            stored.signature = Some(signed.await?);
        }
        Ok(())
    }

    /// Lets the subscribers that may unsubscribe without a signature have a token in their links.
    fn add_unsubscribe_key(&self, topic: &Topic, all: &[&Subscriber], stored: &mut Notification) {
        let with_token = all.iter().filter(|it| !it.is_authenticated);
        if !self.background.has_policies() || with_token.clone().next().is_none() {
            return;
        }
        stored.unsubscribe_key = topic.record.value.id.clone();
        // The runner decides for the other protocols, which keeps this list short.
        let queues = with_token.filter(|it| it.protocol == Protocol::Sqs);
        let ids = queues.map(|it| it.id.0.to_vec().into()).collect();
        stored.queues_with_token = Some(SubscriptionIds { ids });
    }

    /// Looks up a queue and checks whether the topic can deliver a message to it. If delivery is
    /// not possible, the inner `Result` contains the reason.
    ///
    /// The caller sets `is_valid` to indicate whether SQS would accept the message's content. As on
    /// AWS, the queue's `MaximumMessageSize` is not enforced.
    pub(super) async fn recipient(
        &self,
        topic: &TopicArn,
        queue: &QueueArn,
        is_valid: bool,
    ) -> Result<Result<Authorized<Arc<QueueInfo>>, DeliveryFailure>, SnsError> {
        let queue = match self.background.backend.recipient(queue).await {
            Err(ServiceError::QueueDoesNotExist) => return Ok(Err(DeliveryFailure::NoQueue)),
            found => found?,
        };
        if self.background.has_policies() {
            let access = delivery_access(topic, self.background.queue(&queue)?);
            let source = topic.to_string();
            match (self.background).authorize(&sender(topic), &source, SEND, &access) {
                Err(AccessError::Denied(_)) => return Ok(Err(DeliveryFailure::Forbidden)),
                authorized => authorized?,
            }
        }
        let queue = Authorized::new(queue);
        if !is_valid {
            return Ok(Err(DeliveryFailure::Content));
        }
        Ok(self.check_key(&queue).await?.map(|()| queue))
    }

    /// Checks that the queue's KMS key is usable. A transient KMS error fails the whole request, so
    /// that the client retries it.
    async fn check_key(&self, queue: &QueueInfo) -> Result<Result<(), DeliveryFailure>, SnsError> {
        match self.background.backend.check_key(queue).await {
            Err(ServiceError::KeyDenied { rejection, .. }) if rejection != KeyDenial::Throttled => {
                Ok(Err(DeliveryFailure::KeyDenied(rejection)))
            }
            checked => Ok(Ok(checked?)),
        }
    }
}

/// Returns `true` if the queue would accept messages from the topic when authentication is enabled.
/// `revision` is the current revision of the record store.
pub fn may_deliver(
    pipeline: &Pipeline,
    backend: &dyn Backend,
    revision: u64,
    topic: &TopicArn,
    queue: &QueueInfo,
) -> Result<bool, AccessError> {
    let access = delivery_access(topic, pipeline.queue(backend, queue, revision)?);
    match pipeline.evaluate_background(&sender(topic), backend.now(), SEND, &access) {
        Err(AccessError::Denied(_)) => Ok(false),
        authorized => authorized.map(|()| true),
    }
}

/// Checks that the caller may deliver a dead letter to its subscription again. The caller must be
/// allowed to publish to the topic, and a subscribed `queue` must still accept the topic.
pub fn authorize_redelivery(
    call: &Call<'_>,
    arn: &TopicArn,
    queue: Option<&QueueInfo>,
) -> Result<(), AccessError> {
    if !call.requester().has_policies() {
        return Ok(());
    }
    let topic = Topic::read(call.backend, arn).map_err(|_| AccessError::Unavailable)?;
    let mut resource = Resource::new(KIND, arn.to_string(), arn.account.as_str(), &arn.region);
    if let Some(topic) = &topic {
        topic.describe(&mut resource);
    }
    let mut access = AccessRequest::from(resource);
    access.requirement = Requirement::AllowedAndSigned;
    call.authorize("sns:Publish", &access)?;
    queue.map_or(Ok(()), |queue| {
        call.authorize_service(
            &sender(arn),
            SEND,
            &delivery_access(arn, call.queue(queue)?),
        )
    })
}

/// Returns the service principal that a topic uses to deliver messages to queues. The principal is
/// the same no matter who published the message, and only the queue's policy can grant it access.
fn sender(topic: &TopicArn) -> Principal {
    let service = Identity::Service {
        name: SERVICE_PRINCIPAL.to_owned(),
        source_arn: topic.to_string(),
        source_account: topic.account.to_string(),
    };
    Principal::without_policies(String::new(), service)
}

fn delivery_access<'a>(topic: &TopicArn, queue: Resource<'a>) -> AccessRequest<'a> {
    let mut access = AccessRequest::from(queue);
    access.keys.add("aws:securetransport", "true");
    access.keys.add("aws:sourceowner", topic.account.as_str());
    access
}
