//! Chooses the shards that a published message passes through.

use std::collections::BTreeMap;

use squorum_topics::Publish;
use squorum_types::service::{QueueInfo, ServiceError};
use squorum_types::{MessageId, Partition, PartitionId, ShardId};

use crate::error::internal;
use crate::operations::Gateway;

impl Gateway {
    /// Returns the shard to which the publish command is proposed.
    ///
    /// A FIFO topic always uses the same shard, which stores its deduplication state. A standard
    /// topic has no state, so of the available shards that have disk space, it uses the one that
    /// hosts the most partitions of its subscribed queues.
    pub(super) fn topic_shard(&self, publish: &Publish) -> ShardId {
        let (publications, count) = (&publish.publications, self.node.shard_count);
        if publications
            .iter()
            .any(|it| it.deduplication_hash.is_some())
        {
            // This mapping is part of the on-disk format and must not change.
            let by_id = ShardId((publish.topic_id % u128::from(count)) as u16);
            return publish.shard.unwrap_or(by_id);
        }
        let mut recipients = BTreeMap::<ShardId, usize>::new();
        for recipient in publications.iter().flat_map(|it| &it.recipients) {
            for partition in recipient.queue.partitions(count) {
                *recipients.entry(partition.shard).or_default() += 1;
            }
        }
        let (available, turn) = (
            |it: &ShardId| self.is_shard_available(*it) && self.node.disks.has_space(*it),
            publications.first().map_or(0, |it| turn_of(it.id)),
        );
        let most = recipients
            .iter()
            .filter(|it| available(it.0))
            .map(|it| *it.1)
            .max();
        let best = recipients
            .into_iter()
            .filter(|it| Some(it.1) == most && available(&it.0));
        let best = Vec::from_iter(best.map(|(shard, _)| shard));
        // A busy queue is spread over several shards, which must also share the publishes.
        let mut queues = publications.iter().flat_map(|it| &it.recipients);
        let chosen = match queues.any(|it| it.queue.active_partitions() > 1) {
            true => best.get(turn % best.len().max(1)),
            false => best.last(),
        };
        let any = || {
            (0..count)
                .rev()
                .map(ShardId)
                .find(|it| self.is_shard_available(*it))
        };
        chosen.copied().or_else(any).unwrap_or(ShardId(0))
    }

    /// Chooses the partition of a subscribed queue that receives a copy of the message.
    pub(super) fn partition_for_copy(
        &self,
        queue: &QueueInfo,
        id: MessageId,
        group_id: &str,
        topic_shard: ShardId,
    ) -> Result<Partition, ServiceError> {
        let count = self.node.shard_count;
        let chosen = if queue.attributes.is_fifo() {
            let id = PartitionId::for_message_group(queue.id, queue.partition_count, group_id);
            queue.partition(id.index, count)
        } else if queue.is_confined() {
            queue.partition(0, count)
        } else {
            let shards = usize::from(self.node.shards.count());
            let turn = turn_of(id);
            queue.partitions(count).min_by_key(|partition| {
                let is_usable = self.is_shard_available(partition.shard)
                    && self.node.disks.has_space_for(partition.shard, queue.id);
                let rank = copy_rank(queue, *partition, (topic_shard, shards), turn);
                (!is_usable, rank)
            })
        };
        chosen.ok_or_else(|| internal("the queue has no partitions"))
    }

    fn is_shard_available(&self, shard: ShardId) -> bool {
        self.node
            .shards
            .get(shard)
            .is_some_and(|it| it.is_available())
    }
}

/// Returns a random number that is the same for all copies of a message.
fn turn_of(MessageId(id): MessageId) -> usize {
    usize::from(u16::from_be_bytes([id[0], id[1]]))
}

/// Ranks a partition of a standard queue as the target of a copy. The lowest rank is the best.
fn copy_rank(
    queue: &QueueInfo,
    partition: Partition,
    (topic_shard, shard_count): (ShardId, usize),
    turn: usize,
) -> (usize, usize) {
    let (index, active) = (
        usize::from(partition.id.index),
        usize::from(queue.active_partitions()),
    );
    if active > 1 {
        return (index / active, (index + turn) % active);
    }
    // The body is transferred once to each target shard, so we try to choose partitions on the same
    // few shards for all subscribed queues. We prefer a shard whose distance from the topic's shard
    // is a multiple of the number of partitions, so that different queues tend to make the same
    // choice.
    let distance = usize::from(partition.shard.0) + shard_count - usize::from(topic_shard.0);
    let distance = distance % shard_count;
    (
        distance % usize::from(queue.partition_count.max(1)),
        distance,
    )
}
