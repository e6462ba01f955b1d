//! Sends and publishes messages, and records each attempt in the history.

use squorum_proto::topic::Notification;
use squorum_topics::{Publication, Publish, Recipient, SubscriptionId, Topics};
use squorum_types::service::{Authorized, Messages, SendEntry, SentMessage};
use squorum_types::{DeduplicationHash, MessageId};

use super::Client;
use super::requests::find;
use super::source::FIFO_TOPIC;
use crate::backups::body;
use crate::backups::history::{Outgoing, Sent};
use crate::backups::queues::Queue;
use crate::history::{QueueNumber, Tag};
use crate::queues::call::caller;
use crate::queues::plan::arn_of;

impl Client {
    /// Returns a new message for a queue, or for the subscribers of a topic.
    pub(super) fn message(
        &self,
        queues: &[QueueNumber],
        topic: Option<u128>,
        group: &str,
    ) -> Outgoing {
        let mut history = self.history();
        let is_fifo = |queue: &QueueNumber| history.queues[*queue].attributes.is_fifo();
        Outgoing {
            group: queues.iter().any(is_fifo).then(|| group.to_owned()),
            tag: Tag(history.tick()),
            queues: queues.to_vec(),
            topic,
        }
    }

    /// Sends a FIFO message until it is acknowledged. Any other message is sent only once, because
    /// a second attempt could duplicate it.
    pub(super) async fn produce(&mut self, message: &Outgoing) {
        while !self.send(message).await && message.group.is_some() {}
    }

    /// Sends or publishes a message once. Returns `true` if it was acknowledged.
    pub(super) async fn send(&mut self, message: &Outgoing) -> bool {
        let began = self.history().tick();
        let index = self.history().sends.len();
        self.history().sends.push(Sent {
            side: self.cluster.side,
            message: message.clone(),
            began,
            acknowledged: None,
        });
        let sent = match message.topic {
            Some(topic) => self.publish(topic, message).await,
            None => {
                let entries = vec![entry(message)];
                let results = self.on_queue(message.queues[0], async |gateway, queue| {
                    gateway.send(&caller(), queue, entries).await
                });
                results.await.and_then(|mut results| results.pop()?.ok())
            }
        };
        self.event(format_args!("sent {message:?}: {sent:?}"));
        let ended = self.history().tick();
        self.history().sends[index].acknowledged = sent.clone().map(|sent| (ended, sent));
        sent.is_some()
    }

    /// Publishes through every node to a FIFO topic that has the deduplication key of `queue`. This
    /// stores no message, but it fills the nodes' caches with that key.
    pub(super) async fn publish_without_subscribers(&mut self, queue: &Queue) {
        for node in 0..self.cluster.endpoints.len() {
            let mut message = self.message(&[], None, "");
            message.group = Some("own".to_owned());
            let publications = vec![publication(MessageId([1; 16]), &message)];
            let name = queue.name.clone();
            self.node = node;
            let published = self.valid_request(async move |gateway| {
                let publish = Publish {
                    shard: None,
                    deduplication_key: find(gateway, &name).await?.deduplication_key,
                    topic_id: FIFO_TOPIC,
                    publications,
                };
                gateway.publish(&caller(), Authorized::new(publish)).await
            });
            published.await;
        }
    }

    async fn publish(&mut self, topic_id: u128, message: &Outgoing) -> Option<SentMessage> {
        let arn = |queue: &QueueNumber| arn_of(&self.history().queues[*queue].name);
        let arns = Vec::from_iter(message.queues.iter().map(arn));
        let id = MessageId(u128::from(self.random.next_u64()).to_be_bytes());
        let mut publication = publication(id, message);
        let published = self.valid_request(async move |gateway| {
            gateway.catch_up().await?;
            for (number, arn) in (1..).zip(&arns) {
                publication.recipients.push(Recipient {
                    queue: Authorized::new(gateway.recipient(arn).await?),
                    subscription: SubscriptionId([number; 16]),
                    is_raw: true,
                    cause: None,
                });
            }
            let publish = Publish {
                shard: None,
                deduplication_key: 0,
                topic_id,
                publications: vec![publication],
            };
            gateway.publish(&caller(), Authorized::new(publish)).await
        });
        published.await?.pop()
    }
}

fn entry(message: &Outgoing) -> SendEntry {
    let body = body::for_tag(message.tag);
    SendEntry {
        body_md5: [1; 16],
        attributes: Default::default(),
        size_bytes: body.len(),
        body,
        delay_seconds: None,
        deliver_at: None,
        group_id: message.group.clone().unwrap_or_default(),
        deduplication_id: deduplication_id(message).unwrap_or_default(),
        deduplicates_by_content: false,
        trace_header: String::new(),
    }
}

fn publication(id: MessageId, message: &Outgoing) -> Publication {
    let deduplication_id = deduplication_id(message);
    let hash = |id: &String| DeduplicationHash::new(None, id);
    Publication {
        id,
        notification: Notification {
            message: body::for_tag(message.tag),
            ..Notification::default()
        },
        attributes: Default::default(),
        group_id: message.group.clone().unwrap_or_default(),
        deduplication_hash: deduplication_id.as_ref().map(hash),
        deduplication_id: deduplication_id.unwrap_or_default(),
        trace_header: String::new(),
        deliver_at: None,
        recipients: Vec::new(),
    }
}

fn deduplication_id(message: &Outgoing) -> Option<String> {
    message.group.as_ref().map(|_| message.tag.0.to_string())
}
