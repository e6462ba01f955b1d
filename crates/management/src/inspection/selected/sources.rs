//! Finds the IDs of selected messages, and the queues or subscriptions from which they were
//! dead-lettered.
//!
//! As in a move task, the source is the ARN that the message carries. A queue that was deleted and
//! recreated under the same name therefore receives the messages of its predecessor.

use std::collections::BTreeMap;

use futures::future::{join_all, try_join_all};
use squorum_node::encryption::id_and_group;
use squorum_node::error::unavailable;
use squorum_node::operations::TOO_MANY_PEEKS;
use squorum_node::routing;
use squorum_proto::gateway::{MessageSource, MessageSources, ReadSourcesRequest};
use squorum_queue::find_message;
use squorum_store::{StateStore, Store};
use squorum_types::service::{QueueInfo, ServiceError};
use squorum_types::{NodeId, PartitionId, QueueArn};
use tokio::time::Instant;

use super::MessageAddress;
use crate::inspection::Inspector;

/// The place to which a redrive returns a message.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum DeadLetterSource {
    Queue(QueueArn),
    /// The ID of the subscription for which the message was published.
    Subscription([u8; 16]),
}

impl DeadLetterSource {
    /// Determines the source from the labels of a message. A notification that reached a subscribed
    /// queue and failed there returns to that queue.
    pub fn new(arn: &str, subscription: Option<[u8; 16]>) -> Option<DeadLetterSource> {
        let queue = QueueArn::parse(arn).map(DeadLetterSource::Queue);
        queue.or(subscription.map(DeadLetterSource::Subscription))
    }
}

impl Inspector {
    /// Returns an entry for each of the messages that exists. The entry is `None` if the message
    /// was sent to this queue directly.
    pub async fn dead_letter_sources_of(
        &self,
        queue: &QueueInfo,
        messages: &[MessageAddress],
    ) -> Result<BTreeMap<MessageAddress, Option<DeadLetterSource>>, ServiceError> {
        let reads = routing::partitions(queue).map(async |partition| {
            let own = messages.iter().filter(|it| it.partition == partition.index);
            let sources = self.read_sources(partition, own.map(|it| it.seq).collect());
            let sources = sources.await?.messages.into_iter();
            Ok::<_, ServiceError>(sources.map(move |it: MessageSource| {
                let (partition, seq) = (partition.index, it.seq);
                let source = DeadLetterSource::new(&it.arn, it.subscription.first_chunk().copied());
                (MessageAddress { partition, seq }, source)
            }))
        });
        Ok(try_join_all(reads).await?.into_iter().flatten().collect())
    }

    /// Returns an entry for each of the messages that exists or whose partition cannot be read. The
    /// ID is `None` if the message is corrupt, or if the cluster's feature level is too low.
    pub async fn ids_of(
        &self,
        queue: &QueueInfo,
        messages: &[MessageAddress],
    ) -> BTreeMap<MessageAddress, Result<Option<String>, ServiceError>> {
        let reads = routing::partitions(queue).map(async |partition| {
            let own = messages.iter().filter(|it| it.partition == partition.index);
            let seqs = own.clone().map(|it| it.seq).collect();
            match self.read_sources(partition, seqs).await {
                Ok(found) => Vec::from_iter(found.messages.into_iter().map(|message| {
                    let (partition, seq) = (partition.index, message.seq);
                    let id = Some(message.id).filter(|id| !id.is_empty());
                    (MessageAddress { partition, seq }, Ok(id))
                })),
                Err(error) => own.map(|it| (*it, Err(error.clone()))).collect(),
            }
        });
        join_all(reads).await.into_iter().flatten().collect()
    }

    async fn read_sources(
        &self,
        partition: PartitionId,
        seqs: Vec<u64>,
    ) -> Result<MessageSources, ServiceError> {
        if seqs.is_empty() {
            return Ok(MessageSources::default());
        }
        let deadline = self.node.gateway().request_deadline();
        let local = || self.read_sources_locally(partition, seqs.clone(), deadline);
        let remote = async |leader| {
            let request = ReadSourcesRequest {
                partition: Some(partition.into()),
                seqs: seqs.clone(),
                with_ids: true,
            };
            let sources = self.node.leaders.read_sources(leader, request, deadline);
            sources.await.map(Some)
        };
        let sources = self
            .node
            .gateway()
            .query_leader(partition, deadline, local, remote);
        sources.await?.ok_or(unavailable(TOO_MANY_PEEKS))
    }

    /// Reads the sources if this node is the leader. See [`squorum_node::Gateway::inspect_as_leader`].
    pub(crate) async fn read_sources_locally(
        &self,
        partition: PartitionId,
        seqs: Vec<u64>,
        deadline: Instant,
    ) -> Result<Option<MessageSources>, Option<NodeId>> {
        let read = move |store: &StateStore, shard| {
            let (view, mut messages) = (store.snapshot(), Vec::new());
            for seq in seqs {
                if let Some(message) = find_message(&view, shard, partition, seq)? {
                    let id = id_and_group(&message);
                    let id = id.map(|(id, _)| id.to_string()).unwrap_or_default();
                    let fields = message.fields().unwrap_or_default();
                    messages.push(MessageSource {
                        seq,
                        arn: fields.dead_letter_source,
                        id,
                        subscription: fields.addressee.unwrap_or_default().subscription,
                    });
                }
            }
            Ok(MessageSources { messages })
        };
        self.node
            .gateway()
            .inspect_as_leader(partition, deadline, read)
            .await
    }
}
