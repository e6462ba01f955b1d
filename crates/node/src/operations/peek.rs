//! Reads the messages in a queue without receiving them.

use std::sync::Arc;
use std::time::Duration;

use squorum_meta::QueueKey;
use squorum_queue::{PeekBounds, Peeked, PeekedRow, peek};
use squorum_store::Store;
use squorum_types::service::{
    MessageState, PeekPage, PeekPosition, PeekedMessage, QueueInfo, ServiceError, UnreadableMessage,
};
use squorum_types::{AccountId, NodeId, QueueName, Region};
use tokio::time::{Instant, timeout_at};

use super::leader_reads::check_leader;
use super::send::sequence_number;
use crate::encryption::{DecryptError, id_and_group};
use crate::error::unavailable;
use crate::operations::Gateway;
use crate::proposals::{PROPOSAL_TIMEOUT, PeekQuery};
use crate::routing;

/// Maximum number of rows that one peek scans. The limit keeps the scan to a few milliseconds and,
/// together with `BYTES_MAX`, ensures that the response fits in one RPC message.
const ROWS_MAX: usize = 2_000;
const BYTES_MAX: usize = 2 << 20;
/// Maximum time to wait for the KMS while decrypting one page of messages.
const KMS_WAIT: Duration = Duration::from_secs(2);
/// The error message returned when the limit on concurrent peeks has been reached.
pub(crate) const TOO_MANY_PEEKS: &str = "too many peek requests are in progress; try again later";

impl<S: Store> Gateway<S> {
    /// Looks up a queue. The result reflects every change that was acknowledged before the call.
    pub async fn confirmed_queue(
        &self,
        account: AccountId,
        region: Region,
        name: QueueName,
    ) -> Result<Arc<QueueInfo>, ServiceError> {
        let key = QueueKey {
            account,
            region,
            name,
        };
        let meta = &self.groups.meta;
        let found = meta.find(&key).await?;
        meta.confirm().await?;
        let current = meta.queue(found.id)?;
        current.ok_or(ServiceError::QueueDoesNotExist)
    }

    /// Returns up to `count_max` messages in the given state, starting at `position`. The queue is
    /// not modified.
    ///
    /// Partitions are read one after another, each in the order of its message table. The number of
    /// rows scanned is also limited, so a page may be short or empty even if more pages follow.
    pub async fn peek(
        &self,
        queue: &QueueInfo,
        state: MessageState,
        position: PeekPosition,
        count_max: usize,
    ) -> Result<PeekPage, ServiceError> {
        if self.encryptor.missing_master_key().is_some() {
            return Err(unavailable(
                "this node does not have the cluster's current master key",
            ));
        }
        let mut partitions = routing::partitions(queue).skip(position.partition.into());
        let Some(partition) = partitions.next() else {
            return Ok(PeekPage::default());
        };
        let query = PeekQuery {
            partition,
            state,
            from: position.place,
            count_max,
        };
        let peeked = self.peek_partition(query).await?;
        let next = match peeked.next {
            Some(place) => Some(PeekPosition {
                partition: partition.index,
                place: Some(place),
            }),
            None => partitions.next().map(|next| PeekPosition {
                partition: next.index,
                place: None,
            }),
        };
        let mut messages = Vec::with_capacity(peeked.messages.len());
        let mut unreadable = Vec::new();
        let kms_deadline = Instant::now() + KMS_WAIT;
        for row in peeked.messages {
            let position = PeekPosition {
                partition: partition.index,
                place: Some(row.place),
            };
            let message = self.peeked_message(queue, position, &row, kms_deadline);
            match message.await {
                Ok(message) => messages.push(message),
                Err(error) => unreadable.push(UnreadableMessage {
                    id: id_and_group(&row.message).map(|(id, _)| id),
                    position,
                    reason: error.to_string(),
                }),
            }
        }
        Ok(PeekPage {
            messages,
            unreadable,
            next,
            scanned: peeked.rows,
        })
    }
}

impl<S: Store> Gateway<S> {
    async fn peek_partition(&self, query: PeekQuery) -> Result<Peeked, ServiceError> {
        let deadline = Instant::now() + PROPOSAL_TIMEOUT;
        let local = || self.peek_locally(query, deadline);
        let remote = async |leader| {
            let peeked = self.cluster.leaders.peek(leader, query, deadline).await;
            peeked.map(Some)
        };
        let result = self.query_leader(query.partition, deadline, local, remote);
        result.await?.ok_or(unavailable(TOO_MANY_PEEKS))
    }

    /// Processes the expired timers of a partition, then reads its messages from the local replica.
    ///
    /// Returns `Ok(None)` if the deadline passes while waiting for other peeks to finish. Fails if
    /// this node is not the leader. The error contains the current leader, if known.
    pub(crate) async fn peek_locally(
        &self,
        query: PeekQuery,
        deadline: Instant,
    ) -> Result<Option<Peeked>, Option<NodeId>> {
        let partition = query.partition;
        let shard = self.shard_of(partition).map_err(|_| None)?;
        // Acquire the permit first, so that a waiting request does not hold any resources.
        let Ok(permit) = timeout_at(deadline, self.limits.peeks.acquire()).await else {
            return Ok(None);
        };
        let _permit = permit.map_err(|_| None)?;
        self.process_due_timers(shard, partition).await?;
        let store = self.groups.store.clone();
        let id = partition.shard(self.cluster.shard_count);
        let bounds = PeekBounds {
            messages: query.count_max.min(ROWS_MAX),
            rows: ROWS_MAX,
            bytes: BYTES_MAX,
        };
        // Use a blocking thread, because a large disk read on a runtime thread would delay
        // heartbeats.
        let read = tokio::task::spawn_blocking(move || {
            let PeekQuery { state, from, .. } = query;
            peek(&store.snapshot(), id, partition, state, from, bounds)
        });
        match read.await {
            Ok(Ok(peeked)) => check_leader(shard).map(|()| Some(peeked)),
            Ok(Err(error)) => {
                // We only need to log this error, because a state store failure stops the node
                // anyway.
                tracing::warn!(%error, %partition, "could not read messages for a peek request");
                Err(None)
            }
            Err(_) => Err(None),
        }
    }
}

impl<S: Store> Gateway<S> {
    async fn peeked_message(
        &self,
        queue: &QueueInfo,
        position: PeekPosition,
        row: &PeekedRow,
        kms_deadline: Instant,
    ) -> Result<PeekedMessage, DecryptError> {
        let fifo = queue.attributes.is_fifo();
        let (envelope, sent_at) = self
            .encryptor
            .decrypt_message(queue, &row.message, kms_deadline)
            .await?;
        Ok(PeekedMessage {
            id: envelope.id,
            position,
            body: envelope.body,
            body_md5: envelope.body_md5,
            attributes: envelope.attributes,
            sender_id: envelope.sender_id,
            sent_at,
            receive_count: row.receive_count,
            first_received_at: row.first_received_at,
            visible_at: row.visible_at,
            sequence_number: fifo.then(|| sequence_number(row.message.seq)),
            group_id: envelope.group_id,
            deduplication_id: envelope.deduplication_id,
            trace_header: envelope.trace_header,
            dead_letter_source: envelope.dead_letter_source,
        })
    }
}
