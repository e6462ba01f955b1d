//! Implements `Publish`, `PublishBatch` and the rest of the [`Topics`] trait.
//!
//! The gateway proposes a single command to the topic's shard. That shard's outbox relay then
//! delivers the copies to the subscribed queues.

use std::sync::Arc;
use std::time::Duration;

use async_trait::async_trait;
use bytes::Bytes;
use prost::Message;
use squorum_meta::QueueKey;
use squorum_proto::queue as proto;
use squorum_proto::queue::DirectSend;
use squorum_proto::queue::command::Operation;
use squorum_proto::queue::outcome::Kind;
use squorum_topics::{Publication, Publish, Recipient, SubscriptionArn, Topics, notification};
use squorum_types::names::DELIVER_AT;
use squorum_types::service::{Authorized, QueueInfo, SentMessage, ServiceError};
use squorum_types::{Caller, Feature, Partition, QueueArn, ShardId, Timestamp, tenant_of};
use tokio::time::Instant;
use tokio::time::timeout;

use super::admission::{Demand, PlannedCopy};
use super::send::reported_id;
use crate::encryption::{MessageKey, encode_cause};
use crate::operations::Gateway;
use crate::quotas::Reservation;
use crate::requests::unexpected;
use crate::routing;
use crate::shards::Replica;

/// Maximum time that a publish waits for the message to reach the subscribed queues. This is long
/// enough to cover a leader election. If the wait times out, the message is still delivered later.
const ARRIVAL_TIMEOUT: Duration = Duration::from_secs(1);
/// Maximum size of a publish command, which must fit in one RPC message. A command can be large
/// because it repeats the body for each encryption key that the subscribed queues use.
const COMMAND_BYTES_MAX: usize = 8 << 20;

impl Gateway {
    pub(super) async fn fan_out(
        &self,
        caller: &Caller,
        publish: &Publish,
    ) -> Result<Vec<SentMessage>, ServiceError> {
        let topic_shard = self.topic_shard(publish);
        let mut copies = Vec::new();
        let command = self.publish_command(publish, topic_shard, &mut copies);
        let command = command.await?;
        let demand = Demand {
            messages: command.publications.len(),
            bytes: command.encoded_len(),
            direct: None,
            copies,
            command: Some((&command, topic_shard)),
        };
        let admission = self.admit(caller, demand).await?;
        let topic_shard = self.node.shards.require(topic_shard)?;
        let proposal = admission.proposal(Operation::Publish(command));
        let proposed_at = Instant::now();
        let applied = topic_shard.publish_session.propose(proposal).await?;
        self.node.pacer.record_client_request(proposed_at.elapsed());
        // The relay limits the memory of the copies from here on.
        drop(admission.memory);
        let Kind::Published(published) = applied.kind else {
            return Err(unexpected(&applied.kind));
        };
        // Applications often read from a subscribed queue right after publishing, so wait for the
        // message to reach those queues. Skip the wait if this node is in standby. It does not
        // apply shard entries in that state, so it would never see the message arrive.
        if !self.node.disks.standby.is_on() && !published.transfers.is_empty() {
            match topic_shard.current_replica() {
                Some(replica) => {
                    self.await_copies(&replica, published.transfers, admission.quota)
                        .await
                }
                None => self.await_transfers(topic_shard).await,
            }
        }
        let sent = publish.publications.iter().zip(&published.messages);
        let sent = sent.map(|(publication, sent)| {
            Ok(SentMessage {
                id: reported_id(publication.id, sent)?,
                sequence_number: notification::sequence_number(sent.seq),
            })
        });
        sent.collect()
    }

    /// Waits briefly for the copies of a publish to arrive. Their storage quota stays reserved until
    /// they do, because a copy is not counted anywhere else before that.
    async fn await_copies(
        &self,
        replica: &Replica,
        transfers: Vec<proto::TransferReference>,
        quota: Vec<Reservation>,
    ) {
        let arrivals = replica.arrivals.clone();
        let arrived = timeout(
            self.time_limits().scale(ARRIVAL_TIMEOUT),
            arrivals.wait_for(&transfers),
        );
        if arrived.await.is_err() && !quota.is_empty() {
            replica.tasks.spawn("quota-release", async move {
                arrivals.wait_for(&transfers).await;
                drop(quota);
            });
        }
    }

    /// Builds the command that delivers the copies of published messages from `topic_shard`, and
    /// adds them to `copies`.
    pub(super) async fn publish_command<'a>(
        &self,
        publish: &'a Publish,
        topic_shard: ShardId,
        copies: &mut Vec<PlannedCopy<'a>>,
    ) -> Result<proto::Publish, ServiceError> {
        let key = self
            .node
            .cluster_keys
            .deduplication_key(publish.deduplication_key)?;
        let stored = |hash| routing::stored_digest(key.as_deref(), publish.topic_id, hash);
        let mut command = proto::Publish {
            is_replaceable: publish.is_from_cluster(),
            ..proto::Publish::default()
        };
        for publication in &publish.publications {
            let hash = publication.deduplication_hash;
            command.publications.push(proto::Publication {
                id: Bytes::copy_from_slice(&publication.id.0),
                deduplication_hash: hash.map_or_else(Bytes::new, stored),
                fan_out_batches: self
                    .fan_out_batches(publication, topic_shard, copies)
                    .await?,
            });
        }
        check_size(command.encoded_len())?;
        Ok(command)
    }

    /// Groups the subscribed queues by encryption key and builds one fan-out batch for each key.
    /// This way, each queue's copy is encrypted just as if it had been sent to that queue directly.
    async fn fan_out_batches<'a>(
        &self,
        publication: &'a Publication,
        topic_shard: ShardId,
        copies: &mut Vec<PlannedCopy<'a>>,
    ) -> Result<Vec<proto::FanOutBatch>, ServiceError> {
        let envelope = notification::stored_envelope(publication);
        let bytes = envelope.body.len() + envelope.attributes.len();
        let mut by_key: Vec<(Option<Arc<MessageKey>>, Vec<_>)> = Vec::new();
        for recipient in &publication.recipients {
            let (queue, group_id) = (&recipient.queue, &publication.group_id);
            let partition =
                self.partition_for_copy(queue, publication.id, group_id, topic_shard)?;
            copies.push(PlannedCopy {
                queue,
                bytes,
                shard: partition.shard,
                is_dead_letter: recipient.cause.is_some(),
            });
            let key = self.node.encryptor.message_key(&recipient.queue).await?;
            let recipient = self.address_copy(publication, recipient, partition, key.as_deref())?;
            let identity = |key: &Option<_>| key.as_ref().map(Arc::as_ptr);
            match by_key
                .iter_mut()
                .find(|(known, _)| identity(known) == identity(&key))
            {
                Some((_, recipients)) => recipients.push(recipient),
                None => by_key.push((key, vec![recipient])),
            }
        }
        check_size(bytes * by_key.len())?;
        let fan_out_batches = by_key.into_iter().map(|(key, recipients)| {
            let envelope =
                key.map_or_else(|| envelope.clone(), |key| key.encrypt(envelope.clone()));
            proto::FanOutBatch {
                envelope: proto::MessageEnvelope::from(envelope)
                    .encode_to_vec()
                    .into(),
                recipients,
                group_id: publication.group_id.clone(),
                tenant: match publication.deduplication_hash {
                    Some(_) => 0,
                    None => tenant_of(&publication.group_id),
                },
                seq: 0,
            }
        });
        Ok(fan_out_batches.collect())
    }

    pub(super) fn count_copies(&self, caller: &Caller, publication: &Publication) {
        let size = publication.notification.message.len();
        for recipient in &publication.recipients {
            (self.node.traffic).sent(&recipient.queue, caller, [size].into_iter());
        }
    }

    fn address_copy(
        &self,
        publication: &Publication,
        recipient: &Recipient,
        partition: Partition,
        message_key: Option<&MessageKey>,
    ) -> Result<proto::Recipient, ServiceError> {
        let Publication {
            id,
            group_id,
            deduplication_id,
            ..
        } = publication;
        let queue = &recipient.queue;
        let key = self
            .node
            .cluster_keys
            .deduplication_key(queue.deduplication_key)?;
        let hash = routing::deduplication_hash(queue, key.as_deref(), group_id, deduplication_id);
        let cause = recipient.cause.as_ref();
        Ok(proto::Recipient {
            cause: cause.map_or_else(Bytes::new, |it| encode_cause(it, message_key)),
            partition: Some(partition.id.into()),
            shard: partition.shard.0.into(),
            subscription: Bytes::copy_from_slice(&recipient.subscription.0),
            is_raw: recipient.is_raw,
            id: Bytes::copy_from_slice(&recipient.subscription.message_id_for(*id).0),
            deduplication_hash: hash,
            direct: match publication.deliver_at {
                Some(at) if recipient.cause.is_none() => Some(self.scheduled_copy(queue, at)?),
                _ => None,
            },
        })
    }

    /// Checks that `queue` can keep a copy until its delivery time `at`.
    fn scheduled_copy(&self, queue: &QueueInfo, at: Timestamp) -> Result<DirectSend, ServiceError> {
        let seconds = queue.attributes.message_retention_seconds;
        let reason = if !self.node.shards.all_have(Feature::ScheduledPublications) {
            format!(
                "{DELIVER_AT} is not available for topics until `squorum upgrade finish` has run"
            )
        } else if at >= self.node.meta.wall().plus_ms(u64::from(seconds) * 1000) {
            let name = &queue.name;
            format!(
                "{DELIVER_AT} is too late, because the subscribed queue {name} keeps messages for {seconds} seconds"
            )
        } else {
            return Ok(DirectSend {
                delay_ms: 0,
                deliver_at_ms: at.0.max(1),
            });
        };
        Err(ServiceError::Unsupported { reason })
    }
}

fn check_size(bytes: usize) -> Result<(), ServiceError> {
    match bytes {
        ..=COMMAND_BYTES_MAX => Ok(()),
        _ => Err(ServiceError::Unsupported {
            reason: "Message too long: a separate copy is encrypted for each key that the \
                 subscribed queues use, and the copies exceed 8 MiB in total"
                .to_owned(),
        }),
    }
}

#[async_trait]
impl Topics for Gateway {
    async fn catch_up(&self) -> Result<(), ServiceError> {
        self.node.meta.catch_up().await
    }

    async fn recipient(&self, queue: &QueueArn) -> Result<Arc<QueueInfo>, ServiceError> {
        let queue = self.node.meta.find_locally(&QueueKey::from(queue))?;
        queue.ok_or(ServiceError::QueueDoesNotExist)
    }

    async fn check_key(&self, queue: &QueueInfo) -> Result<(), ServiceError> {
        if self.node.encryptor.kms_key_id(queue).is_some() {
            Box::pin(self.node.encryptor.message_key(queue)).await?;
        }
        Ok(())
    }

    fn new_topic_shard(&self, topic_id: u128) -> Option<ShardId> {
        self.choose_topic_shard(topic_id)
    }

    fn record_drop(&self, subscription: &SubscriptionArn, reason: &str) -> Option<u64> {
        self.record_drops(subscription.to_string(), 1, reason)
    }

    async fn publish(
        &self,
        caller: &Caller,
        publish: Authorized<Publish>,
    ) -> Result<Vec<SentMessage>, ServiceError> {
        let sent = self.fan_out(caller, &publish).await?;
        let publications = publish.publications.iter().zip(&sent);
        for (new, _) in publications.filter(|(publication, sent)| publication.id == sent.id) {
            self.count_copies(caller, new);
        }
        Ok(sent)
    }
}
