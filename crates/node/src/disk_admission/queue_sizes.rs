//! What the larger queues hold on this node's disk, which has a copy of every shard.

use std::collections::BTreeMap;

use squorum_queue::messages_range;
use squorum_store::Store;
use squorum_types::{QueueId, ShardId};

use crate::proposals::ShardHandle;

/// Partitions of a shard that are looked at: those with the most messages.
const PARTITIONS_MAX: usize = 256;

pub(crate) fn queue_sizes<S: Store>(store: &S, shards: &[ShardHandle]) -> BTreeMap<QueueId, u64> {
    let mut sizes = BTreeMap::new();
    for (id, shard) in (0..).map(ShardId).zip(shards) {
        let partitions = shard.readiness.largest(PARTITIONS_MAX);
        let ranges = partitions.iter();
        let ranges: Vec<_> = ranges
            .map(|partition| messages_range(id, *partition))
            .collect();
        for (partition, bytes) in partitions.iter().zip(store.disk_bytes(&ranges)) {
            *sizes.entry(partition.queue).or_default() += bytes;
        }
    }
    sizes
}
