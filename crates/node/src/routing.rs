//! Maps queues to partitions, and builds the queue settings and digests that shards store.

use bytes::Bytes;
use squorum_encryption::DigestKey;
use squorum_proto::encode_controls;
use squorum_proto::queue::command::Operation;
use squorum_proto::queue::{Configure, DeadLetters, QueueSettings, TransferTarget};
use squorum_types::service::QueueInfo;
use squorum_types::{DeduplicationHash, PartitionId};

pub fn partitions(queue: &QueueInfo) -> impl Iterator<Item = PartitionId> + Clone + use<> {
    let queue_id = queue.id;
    (0..queue.partition_count.max(1)).map(move |index| PartitionId {
        queue: queue_id,
        index,
    })
}

/// Returns the digest that identifies duplicates in a FIFO queue, or an empty value for a standard
/// queue. `key` is the queue's deduplication key, if it has one.
pub(crate) fn deduplication_hash(
    queue: &QueueInfo,
    key: Option<&DigestKey>,
    group_id: &str,
    deduplication_id: &str,
) -> Bytes {
    if !queue.attributes.is_fifo() {
        return Bytes::new();
    }
    let scope = queue.deduplicates_by_group.then_some(group_id);
    stored_digest(
        key,
        queue.id.0.into(),
        DeduplicationHash::new(scope, deduplication_id),
    )
}

/// Converts a deduplication hash into the form in which it is stored. `owner` is the ID of the
/// queue or topic.
pub(crate) fn stored_digest(
    key: Option<&DigestKey>,
    owner: u128,
    hash: DeduplicationHash,
) -> Bytes {
    Bytes::copy_from_slice(&key.map_or(hash.0, |key| key.apply(owner, hash.0)))
}

/// Builds the operation that sends a queue's current settings to a shard. `target` is the queue's
/// dead-letter queue, if it exists.
pub(crate) fn configure(
    queue: &QueueInfo,
    target: Option<&QueueInfo>,
    shard_count: u16,
) -> Operation {
    let settings = QueueSettings {
        fifo: queue.attributes.is_fifo(),
        delay_ms: u64::from(queue.attributes.delay_seconds) * 1000,
        retention_ms: u64::from(queue.attributes.message_retention_seconds) * 1000,
        dead_letters: target.and_then(|target| dead_letters(queue, target, shard_count)),
        controls: encode_controls(&queue.controls, queue.limits_epoch),
        layout: (queue.limits_epoch > 0).then(|| layout(queue, queue.partition_count, shard_count)),
    };
    let (queue, version) = (queue.id.0, queue.version);
    Operation::Configure(Configure {
        queue,
        version,
        settings: Some(settings),
    })
}

fn dead_letters(queue: &QueueInfo, target: &QueueInfo, shard_count: u16) -> Option<DeadLetters> {
    let policy = queue.attributes.redrive_policy.as_ref()?;
    Some(DeadLetters {
        receives_max: policy.receives_max.into(),
        target: Some(transfer_target(target, shard_count)),
        source_arn: queue.arn().to_string(),
    })
}

/// Returns the information that a shard needs to transfer messages to `queue`.
pub fn transfer_target(queue: &QueueInfo, shard_count: u16) -> TransferTarget {
    match queue.is_confined() {
        true => layout(queue, 1, shard_count),
        false => layout(queue, queue.partition_count, shard_count),
    }
}

/// Describes the first `count` partitions of a queue.
fn layout(queue: &QueueInfo, count: u16, shard_count: u16) -> TransferTarget {
    let mut shards = squorum_proto::encode_shards(&queue.shards);
    shards.truncate(count.into());
    TransferTarget {
        queue: queue.id.0,
        partition_count: count.max(1).into(),
        shard_count: shard_count.into(),
        shards,
    }
}
