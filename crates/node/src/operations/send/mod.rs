//! Implements `SendMessage` and `SendMessageBatch`.

mod partition;
mod prepared;

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use futures::future::join_all;
use squorum_meta::QueueKey;
use squorum_proto::queue as proto;
use squorum_proto::queue::command::Operation;
use squorum_proto::queue::outcome::Kind;
use squorum_types::limits::RECEIVE_MESSAGES;
use squorum_types::service::{MessageError, QueueInfo, SendEntry, SentMessage, ServiceError};
use squorum_types::{Caller, MessageId, PartitionId, QueueId};

pub(super) use self::prepared::Prepared;
use super::admission::{Admission, Demand, Direct};
use super::execute::message_error;
use crate::encryption::MessageKey;
use crate::error::internal;
use crate::operations::Gateway;
use crate::requests::unexpected;
use crate::shards::{Proposal, ShardHandle, SharedEntry};

/// The lowest FIFO sequence number. It is chosen so that sequence numbers have 20 digits and fall
/// in the same range as those from SQS.
const SEQUENCE_NUMBER_BASE: u128 = 18_800_000_000_000_000_000;
const SEQUENCE_NUMBER_STEP: u128 = 256;

/// Returns the `SequenceNumber` of the FIFO message at position `seq`. The number increases within
/// a partition, and therefore within each message group.
pub fn sequence_number(seq: u64) -> u128 {
    SEQUENCE_NUMBER_BASE + u128::from(seq) * SEQUENCE_NUMBER_STEP
}

/// A partition that has refused a message asks the ledger for more space. The gateway tries again this
/// often, with this pause, while the queue does not appear to be full.
const REFUSED_ATTEMPTS_MAX: usize = 20;
const REFUSED_PAUSE: Duration = Duration::from_millis(25);

type Results = Vec<Result<SentMessage, MessageError>>;

fn is_refused(result: &Result<SentMessage, MessageError>) -> bool {
    matches!(result, Err(MessageError::QueueFull { .. }))
}

impl Gateway {
    pub(crate) async fn send(
        &self,
        caller: &Caller,
        queue: &Arc<QueueInfo>,
        entries: Vec<SendEntry>,
    ) -> Result<Results, ServiceError> {
        let sizes = entries.iter().map(|it| it.body.len() + it.attributes.len());
        let (bytes, shard) = (sizes.sum(), None);
        let demand = Demand {
            messages: entries.len(),
            bytes,
            direct: Some(Direct {
                queue,
                bytes,
                shard,
            }),
            ..Demand::default()
        };
        let admission = self.admit(caller, demand).await?;
        let mut results: Results = vec![Err(MessageError::Unavailable); entries.len()];
        let key = self.node.encryptor.message_key(queue).await?;
        let mut prepared = self.prepare(caller, queue, entries, key.as_deref(), &mut results);
        let mut queue = Arc::clone(queue);
        for attempt in 0..=REFUSED_ATTEMPTS_MAX {
            let sent = self.send_prepared(&queue, &admission, &prepared, &mut results);
            match sent.await {
                Some(ServiceError::QueueDoesNotExist) if attempt == 0 => {
                    queue = Box::pin(self.recreated(&queue)).await?;
                    prepared.retain(|message| results[message.position].is_err());
                    continue;
                }
                // Fail the whole request only if no message was sent. Otherwise the error is
                // reported for each affected message.
                Some(error) if results.iter().all(Result::is_err) => return Err(error),
                _ => prepared.retain(|message| is_refused(&results[message.position])),
            }
            if prepared.is_empty() || attempt == REFUSED_ATTEMPTS_MAX {
                break;
            }
            match Box::pin(self.await_space(queue.id)).await {
                Some(current) => queue = current,
                None => break,
            }
        }
        match results.first() {
            // SDKs retry a request that was throttled, but not the entries of a batch.
            Some(Err(MessageError::QueueFull { queue, limit }))
                if results.iter().all(is_refused) =>
            {
                let (queue, limit) = (queue.clone(), *limit);
                Err(ServiceError::QueueFull { queue, limit })
            }
            _ => Ok(results),
        }
    }

    /// Returns the queue of the same name and type that has replaced a deleted one.
    async fn recreated(&self, deleted: &QueueInfo) -> Result<Arc<QueueInfo>, ServiceError> {
        // The local replica may not contain the new queue yet.
        self.node.meta.confirm().await?;
        let found = self.node.meta.find(&QueueKey::from_info(deleted)).await?;
        if found.id == deleted.id || found.attributes.is_fifo() != deleted.attributes.is_fifo() {
            return Err(ServiceError::QueueDoesNotExist);
        }
        Ok(found)
    }

    /// Gives a partition that has refused a message time to get more space. Returns the current
    /// version of the queue, or `None` if the whole queue is full or has been deleted.
    async fn await_space(&self, queue: QueueId) -> Option<Arc<QueueInfo>> {
        let queue = self.node.meta.queue(queue).ok()??;
        if self.space_in(&queue).await == Some(0) {
            return None;
        }
        tokio::time::sleep(self.time_limits().scale(REFUSED_PAUSE)).await;
        Some(queue)
    }

    pub(super) fn new_message_id(&self) -> MessageId {
        let mut random = [0; 16];
        self.node.entropy.fill(&mut random);
        MessageId::from_random(random)
    }

    /// Assigns IDs to the entries, encodes them and validates them. Returns the valid messages, and
    /// stores an error in `results` for each invalid one.
    fn prepare(
        &self,
        caller: &Caller,
        queue: &QueueInfo,
        entries: Vec<SendEntry>,
        key: Option<&MessageKey>,
        results: &mut Results,
    ) -> Vec<Prepared> {
        let now = self.node.meta.wall();
        let fifo = queue.attributes.is_fifo();
        let mut prepared = Vec::with_capacity(entries.len());
        for (position, entry) in entries.into_iter().enumerate() {
            let id = self.new_message_id();
            let message = Prepared::new(caller, fifo, position, id, entry, key);
            match message.check(queue, now) {
                Ok(()) => prepared.push(message),
                Err(error) => results[position] = Err(error),
            }
        }
        prepared
    }

    /// Sends the messages to their partitions concurrently. If any partition fails, returns one of
    /// the errors.
    async fn send_prepared(
        &self,
        queue: &Arc<QueueInfo>,
        admission: &Admission,
        prepared: &[Prepared],
        results: &mut Results,
    ) -> Option<ServiceError> {
        let fifo = queue.attributes.is_fifo();
        let mut by_partition: BTreeMap<PartitionId, Vec<&Prepared>> = BTreeMap::new();
        if fifo {
            for message in prepared {
                let partition = PartitionId::for_message_group(
                    queue.id,
                    queue.partition_count,
                    message.group_id(),
                );
                by_partition.entry(partition).or_default().push(message);
            }
        } else if !prepared.is_empty() {
            let partition = self.partition_for_send(queue);
            by_partition.insert(partition, prepared.iter().collect());
        }
        let sends = by_partition
            .into_iter()
            .map(|(partition, messages)| async move {
                let sent = self.send_to(queue, admission, partition, &messages).await;
                (messages, sent)
            });
        let mut failure = None;
        for (messages, sent) in join_all(sends).await {
            match sent {
                Ok(sent) => {
                    for (message, sent) in messages.iter().zip(sent) {
                        results[message.position] = sent;
                    }
                }
                Err(error) => {
                    for message in messages {
                        results[message.position] = Err(message_error(&error));
                    }
                    failure = Some(error);
                }
            }
        }
        failure
    }

    /// Sends messages to one partition. Each message is validated against the version of the queue
    /// that the shard uses.
    async fn send_to(
        &self,
        queue: &Arc<QueueInfo>,
        admission: &Admission,
        partition: PartitionId,
        prepared: &[&Prepared],
    ) -> Result<Results, ServiceError> {
        let now = self.node.meta.wall();
        let bytes = prepared.iter().map(|message| message.size_bytes).sum();
        let shard = self.shard_of(queue, partition)?;
        self.admit_to_shard(queue, shard.id, bytes).await?;
        let _pending = shard.sends.enter(prepared.len(), bytes);
        let key = self
            .node
            .cluster_keys
            .deduplication_key(queue.deduplication_key)?;
        let build = |queue: &QueueInfo| {
            let accepted = prepared.iter();
            let accepted = accepted.filter(|message| message.check(queue, now).is_ok());
            let send = proto::Send {
                partition: Some(partition.into()),
                version: queue.version,
                messages: accepted
                    .map(|message| message.message(queue, key.as_deref()))
                    .collect(),
            };
            Proposal {
                shared_entry: self.claim_polls(queue, shard, partition, &send),
                ..admission.proposal(Operation::Send(send))
            }
        };
        let (applied, queue) = self.execute(queue, partition, build).await?;
        let Kind::Sent(sent) = applied.kind else {
            return Err(unexpected(&applied.kind));
        };
        let fifo = queue.attributes.is_fifo();
        let mut sent = sent.messages.iter();
        let mut results = Results::with_capacity(prepared.len());
        for message in prepared {
            results.push(match message.check(&queue, now) {
                Ok(()) => {
                    let sent = sent.next().ok_or_else(result_count_mismatch)?;
                    match sent.is_refused {
                        true => Err(MessageError::QueueFull {
                            queue: queue.name.clone(),
                            limit: queue.controls.limits.messages_max.unwrap_or_default(),
                        }),
                        false => Ok(SentMessage {
                            id: reported_id(message.id, sent)?,
                            sequence_number: fifo.then(|| sequence_number(sent.seq)),
                        }),
                    }
                }
                Err(error) => Err(error),
            });
        }
        match sent.next() {
            None => Ok(results),
            Some(_) => Err(result_count_mismatch()),
        }
    }

    /// Claims the waiting polls that can receive the messages of `send` in the same log entry.
    fn claim_polls(
        &self,
        queue: &QueueInfo,
        shard: &ShardHandle,
        partition: PartitionId,
        send: &proto::Send,
    ) -> SharedEntry {
        let received_max = send.messages.len() as u64 + RECEIVE_MESSAGES.end().unsigned_abs();
        let may_claim = shard.has_waiters(partition)
            && shard.has_leader()
            && (queue.controls.paused_until).is_none_or(|until| until <= self.node.meta.wall())
            && !queue.controls.limits.is_any()
            && self.in_flight_capacity(queue) >= received_max;
        if !may_claim {
            return SharedEntry::None;
        }
        let messages = send.messages.iter();
        let visible = messages.filter(|it| it.delay_ms == 0 && it.deliver_at_ms == 0);
        let readiness = shard.readiness(partition);
        SharedEntry::WithReceives(readiness.claim_waiters(partition, send.version, visible.count()))
    }
}

fn result_count_mismatch() -> ServiceError {
    internal("the shard returned the wrong number of results for a send request")
}

/// Returns the message ID to report to the client. For a duplicate, this is the ID of the original
/// message.
pub(super) fn reported_id(
    id: MessageId,
    sent: &proto::SentMessage,
) -> Result<MessageId, ServiceError> {
    if sent.duplicate_of.is_empty() {
        return Ok(id);
    }
    let first = sent.duplicate_of.as_ref().try_into();
    first
        .map(MessageId)
        .map_err(|_| internal("the shard returned a malformed message ID"))
}
