//! Which queues get a message. All of it is decided before anything is proposed.

use std::sync::Arc;

use squorum_pipeline::AccessError;
use squorum_pipeline::{AccessRequest, Pipeline, Resource};
use squorum_policy::{Identity, Principal};
use squorum_topics::{Recipient, SERVICE_PRINCIPAL, TopicArn, notification};
use squorum_types::QueueArn;
use squorum_types::service::Authorized;
use squorum_types::service::{KeyDenial, QueueInfo, ServiceError};
use thiserror::Error;

use super::Context;
use super::catalog::Audience;
use super::error::SnsError;
use super::metrics::TopicCounts;
use super::topic::Topic;
use super::validation::message::Checked;
use crate::backend::Backend;
use crate::offload::Pacer;

const SEND: &str = "sqs:SendMessage";

/// Why a queue does not get a message. Nothing is tried again, as on AWS.
#[derive(Clone, Copy, Debug, Error)]
pub(super) enum Obstacle {
    #[error("the queue does not exist")]
    NoQueue,
    #[error("the queue's policy does not let the topic send")]
    Forbidden,
    /// This obstacle never drops a copy: without a usable dead-letter queue, the publish fails.
    #[error("the KMS rejects the queue's key")]
    KeyDenied(KeyDenial),
    #[error("the message has more than 10 attributes, or characters that queues do not take")]
    Content,
}

/// What becomes of one message.
#[derive(Debug, Default)]
pub(super) struct Fate {
    counts: TopicCounts,
    last_dropped: Option<(QueueArn, Obstacle)>,
}

impl<S: Backend> Context<'_, S> {
    /// Gives the message its recipients, and its signature if any of them sees it.
    pub(super) async fn address(
        &self,
        audience: &Arc<Audience>,
        message: &mut Checked,
    ) -> Result<Fate, SnsError> {
        let topic = &audience.topic;
        let notification = &message.publication.notification;
        let takers = self.sns.filtering.select(audience, notification).await?;
        let mut fate = Fate::default();
        fate.counts.published = 1;
        fate.counts.published_bytes = message.size_bytes as u64;
        fate.counts.filtered_out = (audience.subscribers.len() - takers.len()) as u64;
        if takers.iter().any(|subscriber| !subscriber.is_raw) {
            self.complete_document(topic, message).await?;
        } else {
            message.publication.notification.attributes.clear();
        }
        let mut pacer = Pacer::start();
        for subscriber in takers {
            pacer.pace().await;
            let (subscription, is_raw) = (subscriber.id, subscriber.is_raw);
            let is_valid = !is_raw || message.is_valid_raw;
            let mut queue = self
                .recipient(&topic.arn, &subscriber.queue, is_valid)
                .await?;
            fate.counts.delivered += u64::from(queue.is_ok());
            if let (Err(_), Some(dead_letters)) = (&queue, &subscriber.dead_letter_queue) {
                queue = match self.recipient(&topic.arn, dead_letters, is_valid).await? {
                    fallback @ (Ok(_) | Err(Obstacle::KeyDenied(_))) => fallback,
                    Err(_) => queue,
                };
                fate.counts.dead_letters += u64::from(queue.is_ok());
            }
            match queue {
                Ok(queue) => message.publication.recipients.push(Recipient {
                    queue,
                    subscription,
                    is_raw,
                }),
                Err(Obstacle::KeyDenied(rejection)) => {
                    let queue = subscriber.queue.name.to_string();
                    return Err(SnsError::KeyDenied { rejection, queue });
                }
                Err(obstacle) => {
                    fate.counts.dropped += 1;
                    fate.last_dropped = Some((subscriber.queue.clone(), obstacle));
                }
            }
        }
        Ok(fate)
    }

    /// Adds what only the JSON document shows.
    async fn complete_document(
        &self,
        topic: &Topic,
        message: &mut Checked,
    ) -> Result<(), SnsError> {
        let (id, stored) = (
            message.publication.id,
            &mut message.publication.notification,
        );
        stored.published_at_ms = self.service.now().0;
        stored.base_url = self.base_url.to_owned();
        if self.call.requester().has_policies() {
            stored.unsubscribe_key = topic.record.value.id.clone();
        }
        if !topic.arn.is_fifo() {
            let (unsigned, version) = (stored.clone(), topic.signature_version());
            let signed = self.sns.signing.sign(self.service, move |signer| {
                notification::sign(&unsigned, id, signer, version)
            });
            stored.signature = Some(signed.await?);
        }
        Ok(())
    }

    /// The queue, if it accepts the message from the topic. As on AWS, its `MaximumMessageSize` does not
    /// apply. `is_valid` says whether an SQS message can hold the content.
    pub(super) async fn recipient(
        &self,
        topic: &TopicArn,
        queue: &QueueArn,
        is_valid: bool,
    ) -> Result<Result<Authorized<Arc<QueueInfo>>, Obstacle>, SnsError> {
        let queue = match self.service.recipient(queue).await {
            Err(ServiceError::QueueDoesNotExist) => return Ok(Err(Obstacle::NoQueue)),
            found => found?,
        };
        if self.call.requester().has_policies() {
            let access = delivery_access(topic, self.call.queue(&queue)?);
            match self.call.authorize_service(&sender(topic), SEND, &access) {
                Err(AccessError::Denied(_)) => return Ok(Err(Obstacle::Forbidden)),
                authorized => authorized?,
            }
        }
        let queue = Authorized::new(queue);
        if !is_valid {
            return Ok(Err(Obstacle::Content));
        }
        Ok(self.check_key(&queue).await?.map(|()| queue))
    }

    /// Transient KMS errors fail the request, so that the client retries it.
    async fn check_key(&self, queue: &QueueInfo) -> Result<Result<(), Obstacle>, SnsError> {
        match self.service.check_key(queue).await {
            Err(ServiceError::KeyDenied { rejection, .. }) if rejection != KeyDenial::Throttled => {
                Ok(Err(Obstacle::KeyDenied(rejection)))
            }
            checked => Ok(Ok(checked?)),
        }
    }

    /// Counts a message that was published. The log tells of drops whenever their number has doubled.
    pub(super) fn note(&self, topic: &TopicArn, fate: &Fate) {
        let dropped = self.sns.metrics.add(topic, &fate.counts).dropped;
        if let Some((queue, reason)) = &fate.last_dropped
            && dropped.checked_ilog2() > (dropped - fate.counts.dropped).checked_ilog2()
        {
            tracing::warn!(%topic, %queue, %reason, dropped, "a subscription's message is dropped");
        }
    }
}

/// Returns whether a queue would accept a topic's messages with authentication on. `revision` is the
/// current revision of the records.
pub fn may_deliver(
    pipeline: &Pipeline,
    backend: &impl Backend,
    revision: u64,
    topic: &TopicArn,
    queue: &QueueInfo,
) -> Result<bool, AccessError> {
    let access = delivery_access(topic, pipeline.queue(backend, queue, revision)?);
    match pipeline.evaluate_service(&sender(topic), backend.now(), SEND, &access) {
        Err(AccessError::Denied(_)) => Ok(false),
        authorized => authorized.map(|()| true),
    }
}

/// A topic sends as a service, regardless of who published, so only the queue's policy can allow it.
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
