//! Finds the queues from which selected messages were dead-lettered.
//!
//! As in a move task, the source is the ARN that the message carries. A queue that was deleted and
//! recreated under the same name therefore receives the messages of its predecessor.

use std::collections::BTreeMap;

use futures::future::try_join_all;
use prost::Message;
use squorum_proto::gateway::{MessageSource, MessageSources, ReadSourcesRequest};
use squorum_proto::queue::MessageEnvelope;
use squorum_queue::find_message;
use squorum_store::Store;
use squorum_types::service::{QueueInfo, ServiceError};
use squorum_types::{NodeId, PartitionId, QueueArn};
use tokio::time::Instant;

use super::MessageAddress;
use crate::error::unavailable;
use crate::operations::Gateway;
use crate::operations::leader_reads::TOO_MANY_PEEKS;
use crate::proposals::PROPOSAL_TIMEOUT;
use crate::routing;

impl<S: Store> Gateway<S> {
    /// Returns an entry for each of the messages that exists. The entry is `None` if the message
    /// was not dead-lettered from a queue.
    pub async fn dead_letter_sources_of(
        &self,
        queue: &QueueInfo,
        messages: &[MessageAddress],
    ) -> Result<BTreeMap<MessageAddress, Option<QueueArn>>, ServiceError> {
        let reads = routing::partitions(queue).map(async |partition| {
            let own = messages.iter().filter(|it| it.partition == partition.index);
            let sources = self.read_sources(partition, own.map(|it| it.seq).collect());
            let sources = sources.await?.messages.into_iter();
            Ok::<_, ServiceError>(sources.map(move |MessageSource { seq, arn }| {
                let partition = partition.index;
                (MessageAddress { partition, seq }, QueueArn::parse(&arn))
            }))
        });
        Ok(try_join_all(reads).await?.into_iter().flatten().collect())
    }

    async fn read_sources(
        &self,
        partition: PartitionId,
        seqs: Vec<u64>,
    ) -> Result<MessageSources, ServiceError> {
        if seqs.is_empty() {
            return Ok(MessageSources::default());
        }
        let deadline = Instant::now() + PROPOSAL_TIMEOUT;
        let local = || self.read_sources_locally(partition, seqs.clone(), deadline);
        let remote = async |leader| {
            let request = ReadSourcesRequest {
                partition: Some(partition.into()),
                seqs: seqs.clone(),
            };
            let sources = self.cluster.leaders.read_sources(leader, request, deadline);
            sources.await.map(Some)
        };
        let sources = self.query_leader(partition, deadline, local, remote);
        sources.await?.ok_or(unavailable(TOO_MANY_PEEKS))
    }

    /// Reads the sources if this node is the leader. See [`Self::inspect_as_leader`].
    pub(in crate::operations) async fn read_sources_locally(
        &self,
        partition: PartitionId,
        seqs: Vec<u64>,
        deadline: Instant,
    ) -> Result<Option<MessageSources>, Option<NodeId>> {
        let read = move |store: &S, shard| {
            let (view, mut messages) = (store.snapshot(), Vec::new());
            for seq in seqs {
                if let Some(message) = find_message(&view, shard, partition, seq)? {
                    let envelope = MessageEnvelope::decode(message.envelope).unwrap_or_default();
                    let arn = envelope.dead_letter_source;
                    messages.push(MessageSource { seq, arn });
                }
            }
            Ok(MessageSources { messages })
        };
        self.inspect_as_leader(partition, deadline, read).await
    }
}
