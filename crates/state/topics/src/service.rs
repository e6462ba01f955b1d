use std::sync::Arc;

use bytes::Bytes;
use squorum_proto::topic::Notification;
use squorum_types::service::{Authorized, QueueInfo, SentMessage, ServiceError};
use squorum_types::{Caller, DeduplicationHash, MessageId, QueueArn};

use crate::SubscriptionId;

/// What a node does for topics. The front end reads their records, and decides who gets what.
pub trait Topics: Send + Sync + 'static {
    /// Returns when this node knows every change of records and queues that was answered before the call.
    fn catch_up(&self) -> impl Future<Output = Result<(), ServiceError>> + Send;

    /// Finds a subscribed queue. Fails with `QueueDoesNotExist` if there is none.
    fn recipient(
        &self,
        queue: &QueueArn,
    ) -> impl Future<Output = Result<Arc<QueueInfo>, ServiceError>> + Send;

    /// Fails with `KeyDenied` or `KeyUnavailable` if a message for the queue cannot be encrypted now.
    fn check_key(&self, queue: &QueueInfo)
    -> impl Future<Output = Result<(), ServiceError>> + Send;

    /// Every recipient of every publication gets it once, or none gets any. After `Unavailable` either may
    /// be so.
    fn publish(
        &self,
        caller: &Caller,
        publish: Authorized<Publish>,
    ) -> impl Future<Output = Result<Vec<SentMessage>, ServiceError>> + Send;
}

#[derive(Clone, Debug)]
pub struct Publish {
    /// It chooses the shard that orders and deduplicates.
    pub topic_id: u128,
    /// The number of the key for the topic's deduplication digests, or 0 if they are unkeyed.
    pub deduplication_key: u32,
    pub publications: Vec<Publication>,
}

/// One message of a topic, and who gets it.
#[derive(Clone, Debug)]
pub struct Publication {
    pub id: MessageId,
    pub notification: Notification,
    /// For raw deliveries, in the front end's encoding.
    pub attributes: Bytes,
    /// These three are empty if there is none.
    pub group_id: String,
    pub deduplication_id: String,
    pub trace_header: String,
    /// Identifies duplicates in a FIFO topic. The node applies the topic's key before storing it.
    pub deduplication_hash: Option<DeduplicationHash>,
    pub recipients: Vec<Recipient>,
}

#[derive(Clone, Debug)]
pub struct Recipient {
    pub queue: Authorized<Arc<QueueInfo>>,
    pub subscription: SubscriptionId,
    pub is_raw: bool,
}
