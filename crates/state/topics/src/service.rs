use std::sync::Arc;

use async_trait::async_trait;
use bytes::Bytes;
use squorum_proto::topic::Notification;
use squorum_types::cause::Cause;
use squorum_types::service::{Authorized, QueueInfo, SentMessage, ServiceError};
use squorum_types::{Caller, DeduplicationHash, MessageId, QueueArn, ShardId, Timestamp};

use crate::{SubscriptionArn, SubscriptionId};

/// The topic operations that a node provides. The front end reads the topic records itself and
/// chooses the recipients of each message.
#[async_trait]
pub trait Topics: Send + Sync + 'static {
    /// Waits for this node to catch up with the cluster. When this returns, the node has applied
    /// all changes to records and queues that completed before it was called.
    async fn catch_up(&self) -> Result<(), ServiceError>;

    /// Looks up a subscribed queue. Fails with `QueueDoesNotExist` if the queue does not exist.
    async fn recipient(&self, queue: &QueueArn) -> Result<Arc<QueueInfo>, ServiceError>;

    /// Checks that messages for the queue can currently be encrypted. Fails with `KeyDenied` or
    /// `KeyUnavailable` if they cannot.
    async fn check_key(&self, queue: &QueueInfo) -> Result<(), ServiceError>;

    /// Chooses the shard to store in a new FIFO topic. Returns `None` if the cluster has no
    /// replication factor, in which case the topic's ID determines its shard.
    fn new_topic_shard(&self, _topic_id: u128) -> Option<ShardId> {
        None
    }

    /// Records that neither a subscriber nor its dead-letter queue accepted a notification. If the
    /// caller should log a warning, returns the number of the subscription's recent drops.
    fn record_drop(&self, _subscription: &SubscriptionArn, _reason: &str) -> Option<u64> {
        None
    }

    /// Publishes messages atomically. Either every recipient gets each of its messages exactly
    /// once, or no recipient gets any. If the call fails with `Unavailable`, either outcome is
    /// possible.
    async fn publish(
        &self,
        caller: &Caller,
        publish: Authorized<Publish>,
    ) -> Result<Vec<SentMessage>, ServiceError>;
}

#[derive(Clone, Debug)]
pub struct Publish {
    pub topic_id: u128,
    /// The shard that orders and deduplicates the messages of a FIFO topic. If this is `None`, the
    /// topic's ID determines the shard.
    pub shard: Option<ShardId>,
    /// Identifies the key that is used to compute the topic's deduplication digests. This is 0 if
    /// the digests are computed without a key.
    pub deduplication_key: u32,
    pub publications: Vec<Publication>,
}

impl Publish {
    /// Returns `true` if the messages are confirmation requests or dead letters, which the cluster
    /// produces itself.
    pub fn is_from_cluster(&self) -> bool {
        self.publications.iter().all(|publication| {
            !publication.notification.confirmation_type.is_empty()
                || publication.recipients.iter().all(|it| it.cause.is_some())
        })
    }
}

/// A message published to a topic, together with its recipients.
#[derive(Clone, Debug)]
pub struct Publication {
    pub id: MessageId,
    pub notification: Notification,
    /// The message attributes for raw deliveries, as encoded by the front end.
    pub attributes: Bytes,
    /// The message group ID. Like `deduplication_id` and `trace_header`, this is empty if it is not
    /// set.
    pub group_id: String,
    pub deduplication_id: String,
    pub trace_header: String,
    /// The hash that identifies duplicates in a FIFO topic. The node applies the topic's
    /// deduplication key to the hash before storing it.
    pub deduplication_hash: Option<DeduplicationHash>,
    /// The time at which the copies become visible. It does not apply to dead letters.
    pub deliver_at: Option<Timestamp>,
    pub recipients: Vec<Recipient>,
}

#[derive(Clone, Debug)]
pub struct Recipient {
    pub queue: Authorized<Arc<QueueInfo>>,
    pub subscription: SubscriptionId,
    pub is_raw: bool,
    /// The reason that the subscriber did not get the message, if `queue` is its dead-letter queue.
    pub cause: Option<Cause>,
}
