//! Delivery queues.
//!
//! A subscription whose endpoint is a URL or a function has an internal queue, called its delivery
//! queue. A publish treats this queue like any subscribed queue, so fan-out remains atomic and does
//! not wait for the endpoint.

use std::sync::Arc;

use squorum_types::limits::MESSAGE_RETENTION_SECONDS;
use squorum_types::service::{Authorized, CreateQueue, QueueInfo, Queues, ServiceError};
use squorum_types::{AttributeChanges, Caller, QueueArn, QueueAttributes, QueueName, QueueTags};

use crate::{SERVICE_PRINCIPAL, SubscriptionArn, TopicArn};

/// Returns the ARN of a subscription's delivery queue. The queue belongs to the topic's account.
pub fn arn(subscription: &SubscriptionArn) -> QueueArn {
    QueueArn {
        region: subscription.topic.region.clone(),
        account: subscription.topic.account.clone(),
        name: QueueName::internal(subscription.id.0),
    }
}

/// Returns the caller that operates on the delivery queues of a topic.
pub fn caller(topic: &TopicArn) -> Caller {
    Caller::service(
        SERVICE_PRINCIPAL,
        topic.account.clone(),
        topic.region.clone(),
    )
}

/// Creates a subscription's delivery queue, unless it already exists. The subscription's records
/// must be written first, because they ensure that the queue is eventually deleted.
pub async fn create(
    queues: &dyn Queues,
    subscription: &SubscriptionArn,
) -> Result<Arc<QueueInfo>, ServiceError> {
    let request = CreateQueue {
        name: arn(subscription).name,
        attributes: QueueAttributes {
            message_retention_seconds: *MESSAGE_RETENTION_SECONDS.end() as u32,
            ..QueueAttributes::standard()
        },
        specified: AttributeChanges::default(),
        tags: QueueTags::default(),
    };
    let caller = caller(&subscription.topic);
    queues.create_queue(&caller, Authorized::new(request)).await
}
