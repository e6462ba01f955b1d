//! Estimates the disk usage of the local replicas, and of the largest queues in them.

use std::cmp::Reverse;
use std::collections::BTreeMap;
use std::sync::Arc;

use squorum_proto::cluster::{QueueSize, ShardSize};
use squorum_queue::{messages_range, shard_range};
use squorum_store::{StateStore, Store};
use squorum_types::QueueId;

use crate::shards::Replica;

/// Maximum number of partitions to measure in each shard. The partitions with the most messages are
/// chosen.
const PARTITIONS_MAX: usize = 256;
/// Maximum number of queues per shard whose size is reported to the other members.
pub(super) const REPORTED_MAX: usize = 32;

fn queue_sizes(store: &StateStore, replica: &Replica) -> BTreeMap<QueueId, u64> {
    let mut sizes = BTreeMap::new();
    let partitions = replica.readiness.largest(PARTITIONS_MAX);
    let ranges = Vec::from_iter(partitions.iter().map(|it| messages_range(replica.id, *it)));
    for (partition, bytes) in partitions.iter().zip(store.disk_bytes(&ranges)) {
        *sizes.entry(partition.queue).or_default() += bytes;
    }
    sizes
}

/// Measures the replicas. Their sizes add up to the size of the state store, so they include a share
/// of the rows in memory and of the deleted rows that have not been compacted yet.
pub(crate) fn shard_sizes(
    store: &StateStore,
    replicas: &[Arc<Replica>],
    queues_max: usize,
) -> Vec<ShardSize> {
    let ranges = Vec::from_iter(replicas.iter().map(|replica| shard_range(replica.id)));
    let weights = store.disk_bytes(&ranges).into_iter();
    let weights = Vec::from_iter(weights.map(|bytes| u128::from(bytes) + 1));
    let (stored_bytes, total) = (
        u128::from(store.stored_bytes()),
        weights.iter().sum::<u128>(),
    );
    let sizes = replicas.iter().zip(weights).map(|(replica, weight)| {
        let mut queues = Vec::from_iter(queue_sizes(store, replica));
        queues.sort_by_key(|(_, bytes)| Reverse(*bytes));
        let largest = queues.into_iter().take(queues_max);
        ShardSize {
            shard: replica.id.0.into(),
            bytes: (stored_bytes * weight / total) as u64,
            largest_queues: largest
                .map(|(QueueId(queue), bytes)| QueueSize { queue, bytes })
                .collect(),
        }
    });
    sizes.collect()
}
