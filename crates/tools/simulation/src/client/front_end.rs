//! Builds the requests that the AWS front end would pass to a gateway.

use std::net::{IpAddr, Ipv4Addr};
use std::sync::Arc;

use bytes::Bytes;
use squorum_node::Gateway;
use squorum_proto::topic::Notification;
use squorum_topics::{Publication, Publish, Recipient, SubscriptionId};
use squorum_types::service::{
    Authorized, ChangeVisibilityEntry, CreateQueue, Delivery, QueueInfo, Queues, ReceiveRequest,
    ReceivedMessage, SendEntry, ServiceError,
};
use squorum_types::{
    AccountId, Caller, DeduplicationHash, Interrupt, MessageId, QueueAttributes, QueueName, Region,
    ShardId,
};

use super::body;
use crate::history::Tag;
pub(crate) use crate::names::{arn_of, queue_name};

pub(crate) type FoundQueue = Authorized<Arc<QueueInfo>>;

pub(crate) fn caller() -> Caller {
    Caller {
        account: AccountId::default(),
        region: Region::default(),
        principal: "simulation".to_owned(),
        sender_id: "simulation".to_owned(),
        source_address: IpAddr::V4(Ipv4Addr::LOCALHOST),
        request_id: "simulation".to_owned(),
        attempt: None,
    }
}

pub(crate) async fn create(
    gateway: &Gateway,
    name: QueueName,
    attributes: QueueAttributes,
) -> Result<FoundQueue, ServiceError> {
    let request = Authorized::new(CreateQueue {
        name,
        attributes,
        specified: Default::default(),
        tags: Default::default(),
    });
    let created = gateway.create_queue(&caller(), request).await;
    created.map(Authorized::new)
}

pub(crate) async fn find(gateway: &Gateway, name: &QueueName) -> Result<FoundQueue, ServiceError> {
    let caller = caller();
    let queue = gateway.find_queue(&caller, &caller.account, name).await;
    queue.map(Authorized::new)
}

pub(crate) fn poll(
    messages_max: usize,
    wait_seconds: u32,
    visibility_timeout_seconds: Option<u32>,
) -> ReceiveRequest {
    ReceiveRequest {
        messages_max,
        visibility_timeout_seconds,
        wait_time_seconds: Some(wait_seconds),
        attempt_id: String::new(),
        interrupt: Interrupt::default(),
    }
}

/// Tells the gateway that the messages have reached the client.
pub(crate) fn confirm(delivery: Delivery) -> Vec<ReceivedMessage> {
    let messages = delivery.messages.clone();
    delivery.confirm();
    messages
}

pub(crate) fn visibility_change(handle: &str, seconds: u32) -> Vec<ChangeVisibilityEntry> {
    vec![ChangeVisibilityEntry {
        handle: handle.to_owned(),
        visibility_timeout_seconds: seconds,
        error: None,
    }]
}

/// Returns the message that has this tag. With a group, it is a FIFO message, and the tag is its
/// deduplication ID.
pub(crate) fn entry(tag: Tag, group: Option<&str>) -> SendEntry {
    entry_with_body(tag, group, body::for_tag(tag))
}

pub(crate) fn entry_with_body(tag: Tag, group: Option<&str>, body: Bytes) -> SendEntry {
    SendEntry {
        body_md5: [1; 16],
        attributes: Bytes::new(),
        size_bytes: body.len(),
        body,
        delay_seconds: None,
        deliver_at: None,
        group_id: group.map_or_else(|| body::tenant(tag), str::to_owned),
        deduplication_id: group.map(|_| tag.0.to_string()).unwrap_or_default(),
        deduplicates_by_content: false,
        trace_header: String::new(),
    }
}

/// Returns a message for a topic. The tag and the group have the same meaning as in [`entry`].
pub(crate) fn publication(id: u64, tag: Tag, group: Option<&str>, body: Bytes) -> Publication {
    let deduplication_id = group.map(|_| tag.0.to_string());
    let hash = |id: &String| DeduplicationHash::new(None, id);
    Publication {
        id: MessageId(u128::from(id).to_be_bytes()),
        notification: Notification {
            message: body,
            ..Notification::default()
        },
        attributes: Bytes::new(),
        group_id: group.unwrap_or_default().to_owned(),
        deduplication_hash: deduplication_id.as_ref().map(hash),
        deduplication_id: deduplication_id.unwrap_or_default(),
        trace_header: String::new(),
        deliver_at: None,
        recipients: Vec::new(),
    }
}

/// The parts of a topic's record that a publish needs.
#[derive(Clone, Copy, Debug, Default)]
pub(crate) struct Topic {
    pub(crate) id: u128,
    /// The shard of a FIFO topic, unless it is computed from the ID.
    pub(crate) shard: Option<ShardId>,
    pub(crate) deduplication_key: u32,
}

impl Topic {
    pub(crate) fn new(id: u128) -> Topic {
        Topic {
            id,
            ..Topic::default()
        }
    }

    /// Returns a publish to raw subscriptions of `queues`, which are numbered from 1.
    pub(crate) fn publish(
        self,
        mut publication: Publication,
        queues: Vec<FoundQueue>,
    ) -> Authorized<Publish> {
        let recipients = (1..).zip(queues).map(|(number, queue)| Recipient {
            queue,
            subscription: SubscriptionId([number; 16]),
            is_raw: true,
            cause: None,
        });
        publication.recipients = recipients.collect();
        Authorized::new(Publish {
            shard: self.shard,
            deduplication_key: self.deduplication_key,
            topic_id: self.id,
            publications: vec![publication],
        })
    }
}
