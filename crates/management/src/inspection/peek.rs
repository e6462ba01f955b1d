//! Reads the messages in a queue without receiving them.

use std::time::Duration;

use memchr::memmem::Finder;
use squorum_node::encryption::{DecryptError, id_and_group, literal_body};
use squorum_node::error::unavailable;
use squorum_node::operations::{TOO_MANY_PEEKS, sequence_number};
use squorum_node::proposals::PeekQuery;
use squorum_node::routing;
use squorum_queue::{PeekBounds, PeekSelection, Peeked, PeekedRow, StoredMessage, peek};
use squorum_store::{StateStore, Store};
use squorum_types::service::{
    PeekFilter, PeekPage, PeekPosition, PeekedMessage, QueueInfo, ServiceError, UnreadableMessage,
};
use squorum_types::{MessageId, NodeId};
use tokio::time::Instant;

use super::{IdStart, Inspector, TextSearch};

/// Maximum number of rows that one peek scans. The limit keeps the scan to a few milliseconds and,
/// together with `BYTES_MAX`, ensures that the response fits in one RPC message.
const ROWS_MAX: usize = 2_000;
const BYTES_MAX: usize = 2 << 20;
/// Maximum time to wait for the KMS while decrypting one page of messages.
const KMS_WAIT: Duration = Duration::from_secs(2);

impl Inspector {
    /// Returns up to `count_max` messages that pass the filter, starting at `position`. The queue
    /// is not modified.
    ///
    /// Partitions are read one after another, each in the order of its message table. The number of
    /// rows scanned is also limited, so a page may be short or empty even if more pages follow.
    pub async fn peek(
        &self,
        queue: &QueueInfo,
        filter: impl Into<PeekFilter>,
        position: PeekPosition,
        count_max: usize,
    ) -> Result<PeekPage, ServiceError> {
        if self.node.encryptor.missing_master_key().is_some() {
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
            filter: filter.into(),
            from: position.place,
            count_max,
        };
        let mut peeked = self.peek_partition(&query).await?;
        // An older leader does not filter by ID.
        let start = query.filter.id_start.as_deref().and_then(IdStart::parse);
        (peeked.messages).retain(|row| has_id(&row.message, query.filter.id, start.as_ref()));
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

impl Inspector {
    async fn peek_partition(&self, query: &PeekQuery) -> Result<Peeked, ServiceError> {
        let deadline = self.node.gateway().request_deadline();
        let local = || self.peek_locally(query, deadline);
        let remote = async |leader| {
            let peeked = self.node.leaders.peek(leader, query, deadline).await;
            peeked.map(Some)
        };
        let result = self
            .node
            .gateway()
            .query_leader(query.partition, deadline, local, remote);
        result.await?.ok_or(unavailable(TOO_MANY_PEEKS))
    }

    /// Reads a page of messages if this node is the leader. See [`squorum_node::Gateway::inspect_as_leader`].
    pub(crate) async fn peek_locally(
        &self,
        query: &PeekQuery,
        deadline: Instant,
    ) -> Result<Option<Peeked>, Option<NodeId>> {
        let PeekQuery {
            partition,
            filter,
            from,
            count_max,
        } = query.clone();
        let read = move |store: &StateStore, shard| {
            let text = filter.body.as_ref().map(Finder::new);
            let search = filter.search.as_deref().map(TextSearch::new);
            let start = filter.id_start.as_deref().and_then(IdStart::parse);
            let selection = PeekSelection {
                state: filter.state,
                accepts: &|message| {
                    has_id(message, filter.id, start.as_ref())
                        && may_contain(message, text.as_ref())
                        && may_match(message, search.as_ref())
                },
            };
            peek(
                &store.snapshot(),
                shard,
                partition,
                selection,
                from,
                bounds(count_max),
            )
        };
        self.node
            .gateway()
            .inspect_as_leader(partition, deadline, read)
            .await
    }

    async fn peeked_message(
        &self,
        queue: &QueueInfo,
        position: PeekPosition,
        row: &PeekedRow,
        kms_deadline: Instant,
    ) -> Result<PeekedMessage, DecryptError> {
        let fifo = queue.attributes.is_fifo();
        let (envelope, sent_at) = self
            .node
            .encryptor
            .decrypt_message(queue, &row.message, kms_deadline)
            .await?;
        let labels = row.message.fields().unwrap_or_default();
        let cause = (self.node.encryptor).decode_cause(queue, labels.cause, kms_deadline);
        Ok(PeekedMessage {
            cause: cause.await,
            subscription: labels
                .addressee
                .and_then(|it| it.subscription.first_chunk().copied()),
            id: envelope.id,
            position,
            state: row.state,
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

/// Returns the limits for one read that returns at most `count_max` messages or groups.
pub(super) fn bounds(count_max: usize) -> PeekBounds {
    PeekBounds {
        messages: count_max.min(ROWS_MAX),
        rows: ROWS_MAX,
        bytes: BYTES_MAX,
    }
}

/// Compares the ID of a message, which is possible without decrypting it.
fn has_id(message: &StoredMessage, wanted: Option<MessageId>, start: Option<&IdStart>) -> bool {
    let id = || id_and_group(message).map(|(id, _)| id);
    (wanted.is_none() || id() == wanted)
        && start.is_none_or(|start| id().is_some_and(|id| start.matches(id)))
}

/// Returns `false` if the body is known not to contain `text`. This saves the leader from sending
/// most messages to the gateway during a search.
fn may_contain(message: &StoredMessage, text: Option<&Finder<'_>>) -> bool {
    text.is_none_or(|text| {
        text.find(&message.envelope).is_some() || literal_body(message).is_none()
    })
}

/// Like [`may_contain`], for a search that ignores case and escapes.
fn may_match(message: &StoredMessage, search: Option<&TextSearch>) -> bool {
    search.is_none_or(|search| {
        literal_body(message).is_none_or(|body| search.matches_body(&body))
            || search.matches_id(|| id_and_group(message).map(|(id, _)| id))
    })
}
