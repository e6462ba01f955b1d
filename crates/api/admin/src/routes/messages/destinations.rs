//! Finds and authorizes the queue to which each redriven message goes.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use axum::http::StatusCode;
use squorum_admin_api::message_actions::MessageOutcome;
use squorum_aws::authorize_redelivery;
use squorum_management::{DeadLetterSource, ManagedNode, MessageAddress};
use squorum_node::operations::RedriveRoom;
use squorum_pipeline::{AccessError, Call};
use squorum_proto::topic::Subscription;
use squorum_topics::{SubscriptionArn, delivery_queue};
use squorum_types::QueueArn;
use squorum_types::service::{Authorized, QueueInfo, ServiceError};

use super::actions::ActionError;
use super::outcomes::Explained;
use super::subscriptions::find_subscriptions;
use super::{RequestError, invalid};

/// The queue to which a message goes, or the reason that the message stays where it is.
pub(super) type Destination = Result<Authorized<Arc<QueueInfo>>, Explained>;

pub(super) struct Destinations<'a> {
    pub(super) call: &'a Call<'a>,
    pub(super) node: &'a ManagedNode,
    pub(super) source: &'a QueueInfo,
}

impl Destinations<'_> {
    /// Returns the destination that the request names. If it is unsuitable, the whole request
    /// fails.
    pub(super) async fn named(&self, text: &str) -> Result<Destination, ActionError> {
        let arn =
            QueueArn::parse(text).ok_or(invalid("the destination must be the ARN of a queue"))?;
        if let Some(reason) = self.mismatch(&arn) {
            return Err(invalid(reason).into());
        }
        let missing = || format!("the destination {arn} does not exist");
        let queue = self.find(&arn).await?;
        let queue = queue.ok_or_else(|| RequestError::Other(StatusCode::NOT_FOUND, missing()))?;
        Ok(self.admit(queue).await?)
    }

    /// Returns the queue from which each message was dead-lettered, or the queue of its subscription.
    pub(super) async fn original(
        &self,
        messages: &[MessageAddress],
    ) -> Result<Vec<Destination>, ActionError> {
        let sources = self
            .node
            .inspector
            .dead_letter_sources_of(self.source, messages);
        let sources = sources.await.map_err(RequestError::from)?;
        let distinct = BTreeSet::from_iter(sources.values().flatten());
        let subscriptions = find_subscriptions(self.node, self.source, distinct.clone());
        let subscriptions = subscriptions.await.map_err(RequestError::from)?;
        let mut by_source = BTreeMap::new();
        for source in distinct {
            let destination = match source {
                DeadLetterSource::Queue(arn) => self.source_queue(arn).await,
                DeadLetterSource::Subscription(id) => self.subscriber(subscriptions.get(id)).await,
            };
            let destination = match destination {
                Err(ActionError::Access(AccessError::Denied(denial))) => {
                    Err(Explained::new(MessageOutcome::Denied, format!("{denial}.")))
                }
                destination => destination?,
            };
            by_source.insert(source, destination);
        }
        let destination = |message| match sources.get(message) {
            None => Err(Explained::not_found()),
            Some(None) => nowhere("The message was not dead-lettered from a queue"),
            Some(Some(source)) => by_source[source].clone(),
        };
        Ok(messages.iter().map(destination).collect())
    }

    /// Returns the queue through which a subscription, and no other, receives a notification.
    async fn subscriber(&self, found: Option<&Subscription>) -> Result<Destination, ActionError> {
        let arn = found.and_then(|it| SubscriptionArn::parse(&it.arn));
        let Some((subscription, arn)) = found.zip(arn) else {
            return Ok(nowhere(
                "The message is not a dead letter of a confirmed subscription that still exists",
            ));
        };
        let subscribed = QueueArn::parse(&subscription.endpoint);
        let target = subscribed
            .clone()
            .unwrap_or_else(|| delivery_queue::arn(&arn));
        let is_same_type = target.name.is_fifo() == self.source.attributes.is_fifo();
        let Some(queue) = self.find(&target).await?.filter(|_| is_same_type) else {
            let reason =
                format!("The queue of the subscription {arn} does not exist or has another type");
            return Ok(nowhere(&reason));
        };
        authorize_redelivery(self.call, &arn.topic, subscribed.map(|_| &*queue))?;
        Ok(self.check_space(queue).await)
    }

    async fn source_queue(&self, arn: &QueueArn) -> Result<Destination, ActionError> {
        let queue = self.find(arn).await?;
        let Some(queue) = queue.filter(|_| self.mismatch(arn).is_none()) else {
            return Ok(nowhere(&format!("The source queue {arn} no longer exists")));
        };
        Ok(self.admit(queue).await?)
    }

    /// Returns the reason that a queue cannot be the destination, if there is one.
    fn mismatch(&self, arn: &QueueArn) -> Option<&'static str> {
        if *arn == self.source.arn() {
            Some("the destination must differ from the queue that holds the messages")
        } else if arn.name.is_fifo() != self.source.attributes.is_fifo() {
            Some(
                "the queue and the destination must both be FIFO queues or both be standard queues",
            )
        } else if arn.region != self.source.region {
            Some("the queue and the destination must be in the same region")
        } else {
            None
        }
    }

    async fn find(&self, arn: &QueueArn) -> Result<Option<Arc<QueueInfo>>, RequestError> {
        let QueueArn {
            account,
            region,
            name,
        } = arn.clone();
        match self
            .node
            .gateway()
            .confirmed_queue(account, region, name)
            .await
        {
            Err(ServiceError::QueueDoesNotExist) => Ok(None),
            found => Ok(Some(found?)),
        }
    }

    /// Checks that the caller may send to a queue, and that the queue has space.
    async fn admit(&self, queue: Arc<QueueInfo>) -> Result<Destination, AccessError> {
        self.call
            .authorize("sqs:SendMessage", &self.call.queue(&queue)?.into())?;
        Ok(self.check_space(queue).await)
    }

    async fn check_space(&self, queue: Arc<QueueInfo>) -> Destination {
        let reason = match self.node.gateway().admit_redrive(self.source, &queue).await {
            RedriveRoom::OverQuota => {
                format!("Account {} has reached its storage quota.", queue.account)
            }
            RedriveRoom::Messages(0) => {
                format!("The queue {} has reached its max-messages.", queue.name)
            }
            RedriveRoom::Messages(_) | RedriveRoom::Unlimited => return Ok(Authorized::new(queue)),
        };
        Err(Explained::new(MessageOutcome::Retry, reason))
    }
}

fn nowhere(reason: &str) -> Destination {
    let reason = format!("{reason}. Specify a destination.");
    Err(Explained::new(MessageOutcome::NoDestination, reason))
}
