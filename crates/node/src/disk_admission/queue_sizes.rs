//! Estimates the disk usage of the largest queues from the local state store, which contains a
//! replica of every shard.

use std::collections::BTreeMap;

use squorum_queue::messages_range;
use squorum_store::Store;
use squorum_types::QueueId;

use crate::shards::Shards;

/// Maximum number of partitions to measure in each shard. The partitions with the most messages are
/// chosen.
const PARTITIONS_MAX: usize = 256;

pub(crate) fn queue_sizes<S: Store>(store: &S, shards: &Shards) -> BTreeMap<QueueId, u64> {
    let mut sizes = BTreeMap::new();
    for shard in shards.replicas() {
        let id = shard.id;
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
