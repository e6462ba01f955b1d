//! Implements the [`Topics`] trait, which the SNS front end calls.

use std::sync::Arc;

use async_trait::async_trait;
use squorum_meta::QueueKey;
use squorum_topics::{Publish, SubscriptionArn, Topics};
use squorum_types::service::{Authorized, QueueInfo, SentMessage, ServiceError};
use squorum_types::{Caller, QueueArn, ShardId};

use crate::operations::Gateway;

#[async_trait]
impl Topics for Gateway {
    async fn catch_up(&self) -> Result<(), ServiceError> {
        self.groups.meta.catch_up().await
    }

    async fn recipient(&self, queue: &QueueArn) -> Result<Arc<QueueInfo>, ServiceError> {
        let queue = self.groups.meta.find_locally(&QueueKey::from(queue))?;
        queue.ok_or(ServiceError::QueueDoesNotExist)
    }

    async fn check_key(&self, queue: &QueueInfo) -> Result<(), ServiceError> {
        if self.encryptor.kms_key_id(queue).is_some() {
            Box::pin(self.encryptor.message_key(queue)).await?;
        }
        Ok(())
    }

    fn new_topic_shard(&self, topic_id: u128) -> Option<ShardId> {
        self.choose_topic_shard(topic_id)
    }

    fn record_drop(&self, subscription: &SubscriptionArn, reason: &str) -> Option<u64> {
        let (arn, now) = (subscription.to_string(), self.groups.meta.wall());
        self.push.drops.lock().record(arn, reason, now)
    }

    async fn publish(
        &self,
        caller: &Caller,
        publish: Authorized<Publish>,
    ) -> Result<Vec<SentMessage>, ServiceError> {
        let sent = self.fan_out(&publish).await?;
        let publications = publish.publications.iter().zip(&sent);
        for (new, _) in publications.filter(|(publication, sent)| publication.id == sent.id) {
            let size = new.notification.message.len();
            for recipient in &new.recipients {
                self.activity
                    .traffic
                    .sent(&recipient.queue, caller, [size].into_iter());
            }
        }
        Ok(sent)
    }
}
