//! Publish and PublishBatch: one command at the topic's shard, whose pump does the rest.

use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use prost::Message;
use squorum_proto::queue as proto;
use squorum_proto::queue::command::Operation;
use squorum_proto::queue::outcome::Kind;
use squorum_store::Store;
use squorum_topics::{Publication, Publish, Recipient, notification};
use squorum_types::service::{SentMessage, ServiceError};
use squorum_types::{Feature, PartitionId, tenant_of};
use tokio::time::timeout;

use super::send::answered_id;
use crate::encryption::MessageKey;
use crate::error::unavailable;
use crate::operations::Gateway;
use crate::proposals::{Terms, unexpected};
use crate::quotas::Reservation;
use crate::routing;

/// A publish waits so long for its copies to arrive: longer than an election takes. They arrive all the same.
const ARRIVAL_TIMEOUT: Duration = Duration::from_secs(1);
/// A command holds a body once for each key of its recipients, and has to fit between nodes.
const COMMAND_BYTES_MAX: usize = 8 << 20;

impl<S: Store> Gateway<S> {
    pub(super) async fn fan_out(
        &self,
        publish: &Publish,
    ) -> Result<Vec<SentMessage>, ServiceError> {
        if self
            .groups
            .shards
            .iter()
            .any(|shard| !Feature::Topics.is_enabled_at(*shard.feature_level.borrow()))
        {
            return Err(unavailable(
                "the update of the cluster has not reached every shard",
            ));
        }
        let home = self.home(publish);
        let key = self
            .cluster_keys
            .deduplication_key(publish.deduplication_key)?;
        let stored = |hash| routing::stored_digest(key.as_deref(), publish.topic_id, hash);
        let (mut command, mut reservations) = (proto::Publish::default(), Vec::new());
        for publication in &publish.publications {
            let hash = publication.deduplication_hash;
            command.publications.push(proto::Publication {
                id: Bytes::copy_from_slice(&publication.id.0),
                deduplication_hash: hash.map_or_else(Bytes::new, stored),
                fan_out_batches: self
                    .fan_out_batches(publication, home, &mut reservations)
                    .await?,
            });
        }
        let bytes = command.encoded_len();
        check_size(bytes)?;
        let terms = Terms {
            admission: Some(self.admit_to_memory(command.publications.len(), bytes)?),
            fresh: None,
        };
        let home = &self.groups.shards[home];
        let applied = home
            .publish_session
            .propose_with(Operation::Publish(command), terms)
            .await?;
        let Kind::Published(published) = applied.kind else {
            return Err(unexpected(&applied.kind));
        };
        // Programs look into queues at once. A node in standby would never see the copies arrive.
        if !self.disks.standby.is_on() {
            let _ = timeout(ARRIVAL_TIMEOUT, home.arrivals.of(&published.transfers)).await;
        }
        let sent = publish.publications.iter().zip(&published.messages);
        let sent = sent.map(|(publication, sent)| {
            Ok(SentMessage {
                id: answered_id(publication.id, sent)?,
                sequence_number: notification::sequence_number(sent.seq),
            })
        });
        sent.collect()
    }

    /// The shard that takes the command. A standard topic remembers nothing, and so chooses the one that has
    /// most of its recipients.
    fn home(&self, publish: &Publish) -> usize {
        let Publish {
            topic_id,
            publications,
            ..
        } = publish;
        if publications
            .iter()
            .any(|it| it.deduplication_hash.is_some())
        {
            // Part of the persisted format: never change.
            return (topic_id % self.groups.shards.len() as u128) as usize;
        }
        let mut recipients = vec![0; self.groups.shards.len()];
        for recipient in publications.iter().flat_map(|it| &it.recipients) {
            for partition in routing::partitions(&recipient.queue) {
                recipients[usize::from(partition.shard(self.cluster.shard_count).0)] += 1;
            }
        }
        (0..self.groups.shards.len())
            .max_by_key(|shard| recipients[*shard])
            .unwrap_or_default()
    }

    /// One for each key: a queue's copy is sealed as a message that is sent to it.
    async fn fan_out_batches(
        &self,
        publication: &Publication,
        home: usize,
        reservations: &mut Vec<Reservation>,
    ) -> Result<Vec<proto::FanOutBatch>, ServiceError> {
        let envelope = notification::stored(publication);
        let bytes = envelope.body.len() + envelope.attributes.len();
        let mut by_key: Vec<(Option<Arc<MessageKey>>, Vec<_>)> = Vec::new();
        for recipient in &publication.recipients {
            let account = &recipient.queue.account;
            reservations.extend(self.quotas.reserve(&self.groups.store, account, bytes)?);
            self.admit_to_disks(recipient.queue.id, bytes)?;
            let key = self.encryptor.message_key(&recipient.queue).await?;
            let recipient = self.address(publication, recipient, home)?;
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

    fn address(
        &self,
        publication: &Publication,
        recipient: &Recipient,
        home: usize,
    ) -> Result<proto::Recipient, ServiceError> {
        let Publication {
            id,
            group_id,
            deduplication_id,
            ..
        } = publication;
        let (queue, shard_count) = (&recipient.queue, self.cluster.shard_count);
        let partition = if queue.attributes.is_fifo() {
            PartitionId::of_group(queue.id, queue.partition_count, group_id)
        } else {
            // The n partitions of a queue lie on shards in a row. All queues choose among every n-th shard
            // from the topic's, so that a body crosses to few.
            let offset = |partition: &PartitionId| {
                let shard = usize::from(partition.shard(shard_count).0);
                let distance = (shard + self.groups.shards.len() - home) % self.groups.shards.len();
                (
                    distance % usize::from(queue.partition_count.max(1)),
                    distance,
                )
            };
            let chosen = routing::partitions(queue).min_by_key(offset);
            chosen.expect("a queue has at least one partition")
        };
        let key = self
            .cluster_keys
            .deduplication_key(queue.deduplication_key)?;
        let hash = routing::deduplication_hash(queue, key.as_deref(), group_id, deduplication_id);
        Ok(proto::Recipient {
            partition: Some(partition.into()),
            shard: partition.shard(shard_count).0.into(),
            subscription: Bytes::copy_from_slice(&recipient.subscription.0),
            is_raw: recipient.is_raw,
            id: Bytes::copy_from_slice(&recipient.subscription.copy_of(*id).0),
            deduplication_hash: hash,
        })
    }
}

fn check_size(bytes: usize) -> Result<(), ServiceError> {
    match bytes {
        ..=COMMAND_BYTES_MAX => Ok(()),
        _ => Err(ServiceError::Unsupported {
            reason:
                "Message too long: its copies for the keys of the subscribed queues exceed 8 MiB"
                    .to_owned(),
        }),
    }
}
