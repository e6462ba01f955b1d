//! Moves an undeliverable notification to its subscription's dead-letter queue.

use std::sync::Arc;

use squorum_topics::{Publication, Publish, Recipient, TopicArn, delivery_queue};
use squorum_types::QueueArn;
use squorum_types::cause::{Cause, CauseKind};
use squorum_types::service::{Authorized, QueueInfo, ReceivedMessage, ServiceError};

use super::{Pending, SubscriptionConsumer};

/// Decides whether a queue's policy allows a topic to send messages to it.
pub type DeadLetterPolicy =
    Arc<dyn Fn(&TopicArn, &QueueInfo) -> Result<bool, ServiceError> + Send + Sync>;

impl SubscriptionConsumer {
    /// Sends a notification to the dead-letter queue, in the form in which the endpoint would have
    /// received it. If the notification has to be dropped instead, the inner result has the reason.
    ///
    /// An error in the outer result is temporary, so the caller must keep the notification.
    pub(super) async fn send_dead_letter(
        &self,
        pending: Pending,
        message: &ReceivedMessage,
        kind: CauseKind,
        error: &str,
    ) -> Result<Result<(), &'static str>, ServiceError> {
        let (host, may_send) = (&*self.host, &self.may_dead_letter);
        let Some(queue) = QueueArn::parse(&pending.dead_letter_queue) else {
            return Ok(Err("the subscription has no dead-letter queue"));
        };
        // The redrive policy may name a queue that this node has not heard of yet.
        host.catch_up().await?;
        let queue = match host.recipient(&queue).await {
            Err(ServiceError::QueueDoesNotExist) => {
                return Ok(Err("its dead-letter queue does not exist"));
            }
            found => found?,
        };
        let topic = &pending.subscription.topic;
        if !may_send(topic, &queue)? {
            return Ok(Err(
                "the policy of its dead-letter queue does not allow the topic to send",
            ));
        }
        let recipient = Recipient {
            queue: Authorized::new(queue),
            subscription: pending.subscription.id,
            is_raw: pending.is_raw && !pending.notification.is_invalid_raw,
            cause: Some(Cause {
                kind,
                at: host.now(),
                text: error.to_owned(),
            }),
        };
        let publish = Publish {
            // The topic's ID and key are needed only for FIFO topics, which have no such subscriptions.
            topic_id: 0,
            shard: None,
            deduplication_key: 0,
            publications: vec![Publication {
                id: pending.id,
                notification: pending.notification,
                attributes: message.attributes.clone(),
                group_id: message.group_id.clone(),
                deduplication_id: String::new(),
                trace_header: message.trace_header.clone(),
                deduplication_hash: None,
                deliver_at: None,
                recipients: vec![recipient],
            }],
        };
        let caller = delivery_queue::caller(topic);
        host.publish(&caller, Authorized::new(publish)).await?;
        Ok(Ok(()))
    }
}
