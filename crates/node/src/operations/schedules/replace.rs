//! Builds and proposes the command that replaces a schedule and enqueues the messages of its run.

use std::sync::Arc;

use bytes::Bytes;
use prost::Message;
use squorum_proto::queue::command::Operation;
use squorum_proto::queue::{self as proto, RejectionReason};
use squorum_schedules::{Payload, ReplaceError, Replacement};
use squorum_types::service::{QueueInfo, SendEntry, ServiceError};
use squorum_types::{Caller, ShardId};

use super::partition_of;
use crate::operations::Gateway;
use crate::operations::admission::{Demand, Direct, PlannedCopy, Refusal};
use crate::operations::send::Prepared;
use crate::requests::OperationError;

impl Gateway {
    pub(super) async fn replace_named(
        &self,
        caller: &Caller,
        queue: &Arc<QueueInfo>,
        replacement: Replacement<'_>,
    ) -> Result<(), ReplaceError> {
        let partition = partition_of(queue);
        let shard = self.shard_of(queue, partition)?.id;
        let mut command = proto::ReplaceNamed {
            partition: Some(partition.into()),
            name: replacement.name.to_owned(),
            expected_seq: replacement.expected_seq,
            is_replaceable: !replacement.is_created_by_client,
            ..proto::ReplaceNamed::default()
        };
        let mut demand = Demand::default();
        if let Some((entry, summary)) = replacement.encode(self.node.meta.level()) {
            demand.direct = replacement.needs_space.then_some(Direct {
                queue,
                bytes: entry.size_bytes,
                shard: Some(shard),
            });
            let key = self.node.encryptor.message_key(queue).await?;
            let id = self.new_message_id();
            let prepared = Prepared::new(caller, false, 0, id, entry, key.as_deref());
            (command.message, command.summary) = (Some(prepared.message(queue, None)), summary);
        }
        if let Some(payload) = &replacement.payload {
            let publish = Box::pin(self.payload_command(payload, shard, &mut demand.copies));
            command.publish = Some(publish.await.map_err(ReplaceError::Payload)?);
        }
        (demand.messages, demand.bytes) = (1, command.encoded_len());
        demand.command = command.publish.as_ref().map(|publish| (publish, shard));
        let admission = match self.admit(caller, demand).await {
            Ok(admission) => admission,
            Err(Refusal::Copies(error)) => return Err(ReplaceError::Payload(error)),
            Err(Refusal::Request(error)) => return Err(error.into()),
        };
        let build = |queue: &QueueInfo| {
            admission.proposal(Operation::ReplaceNamed(Box::new(proto::ReplaceNamed {
                version: queue.version,
                ..command.clone()
            })))
        };
        match self.execute(queue, partition, build).await {
            Ok(_) => {}
            Err(OperationError::Rejected(RejectionReason::NameConflict)) => {
                return Err(ReplaceError::Conflict);
            }
            Err(error) => return Err(ReplaceError::Store(error.into())),
        }
        if let Some(payload) = &replacement.payload {
            self.count_payload(caller, payload);
        }
        Ok(())
    }

    /// Builds the part of the command that enqueues a payload. `shard` is the shard of the schedule.
    async fn payload_command<'a>(
        &self,
        payload: &'a Payload,
        shard: ShardId,
        copies: &mut Vec<PlannedCopy<'a>>,
    ) -> Result<proto::Publish, ServiceError> {
        match payload {
            Payload::Publish(publish) => self.publish_command(publish, shard, copies).await,
            Payload::Send(caller, queue, entry) => {
                let publication = self.direct_send(caller, queue, entry.clone(), shard, copies);
                Ok(proto::Publish {
                    publications: vec![publication.await?],
                    ..proto::Publish::default()
                })
            }
        }
    }

    /// Addresses an ordinary message to a queue, like a publication with a single recipient.
    async fn direct_send<'a>(
        &self,
        caller: &Caller,
        queue: &'a QueueInfo,
        entry: SendEntry,
        shard: ShardId,
        copies: &mut Vec<PlannedCopy<'a>>,
    ) -> Result<proto::Publication, ServiceError> {
        let (id, fifo) = (self.new_message_id(), queue.attributes.is_fifo());
        let partition = self.partition_for_copy(queue, id, &entry.group_id, shard)?;
        copies.push(PlannedCopy {
            queue,
            bytes: entry.size_bytes,
            shard: partition.shard,
            is_dead_letter: false,
        });
        let key = self.node.encryptor.message_key(queue).await?;
        let prepared = Prepared::new(caller, fifo, 0, id, entry, key.as_deref());
        if let Err(error) = prepared.check(queue, self.node.meta.wall()) {
            let reason = error.to_string();
            return Err(ServiceError::Unsupported { reason });
        }
        let digest_key = (self.node.cluster_keys).deduplication_key(queue.deduplication_key)?;
        let message = prepared.message(queue, digest_key.as_deref());
        let recipient = proto::Recipient {
            partition: Some(partition.id.into()),
            shard: partition.shard.0.into(),
            id: message.id.clone(),
            deduplication_hash: message.deduplication_hash,
            direct: Some(proto::DirectSend {
                delay_ms: message.delay_ms,
                deliver_at_ms: message.deliver_at_ms,
            }),
            ..proto::Recipient::default()
        };
        Ok(proto::Publication {
            id: message.id,
            deduplication_hash: Bytes::new(),
            fan_out_batches: vec![proto::FanOutBatch {
                envelope: message.envelope,
                recipients: vec![recipient],
                group_id: message.group_id,
                tenant: message.tenant,
                seq: 0,
            }],
        })
    }

    fn count_payload(&self, caller: &Caller, payload: &Payload) {
        match payload {
            Payload::Send(sender, queue, entry) => {
                let sizes = [entry.size_bytes].into_iter();
                self.node.traffic.sent(queue, sender, sizes);
            }
            Payload::Publish(publish) => {
                (publish.publications.iter()).for_each(|it| self.count_copies(caller, it));
            }
        }
    }
}
