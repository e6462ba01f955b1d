//! Decides how many partitions a new queue has.

use squorum_types::{DeduplicationScope, QueueAttributes};

use crate::{PARTITIONS_MAX, ReplicationFactor};

/// Number of partitions of a standard queue in a cluster with more members than replicas. Only the
/// first is active. The others accept messages while the first is unavailable.
const STANDARD_PARTITIONS: u16 = 3;

/// Maximum number of partitions that a FIFO queue gets for the sake of CPU cores. More partitions
/// would add polling overhead without increasing throughput.
const FIFO_PARTITIONS_MAX: u32 = 8;

/// Number of CPU cores that one partition can keep busy.
///
/// Once a queue has enough partitions to use all available cores, adding more only slows it down.
/// The same messages are then spread over more logs, so each log entry carries fewer of them.
const CORES_PER_PARTITION: u32 = 4;

/// Returns the number of partitions that a new queue gets if the cluster has enough shards.
pub fn partition_count(
    attributes: &QueueAttributes,
    factor: ReplicationFactor,
    node_count: u16,
    node_cores: u16,
) -> u16 {
    let has_spare_nodes = usize::from(node_count) > factor.get();
    let cores = u32::from(node_count) * u32::from(node_cores);
    let busy = (cores / CORES_PER_PARTITION).min(FIFO_PARTITIONS_MAX) as u16;
    let wanted = match attributes.fifo.as_ref().map(|it| it.deduplication_scope) {
        None if has_spare_nodes => STANDARD_PARTITIONS,
        // Such a queue is not widened, so every member leads a partition from the start.
        None => node_count,
        Some(DeduplicationScope::Queue) => 1,
        // A FIFO queue can never be widened, so it starts with a partition for every node.
        Some(DeduplicationScope::MessageGroup) if has_spare_nodes => node_count.max(busy),
        Some(DeduplicationScope::MessageGroup) => busy,
    };
    wanted.clamp(1, PARTITIONS_MAX)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::ReplicationFactor::{Five, Three};

    #[test]
    fn a_standard_queue_has_a_partition_for_each_member_up_to_the_factor() {
        let count =
            |factor, nodes| partition_count(&QueueAttributes::standard(), factor, nodes, 64);
        assert_eq!([0, 1, 2, 3, 4].map(|it| count(Three, it)), [1, 1, 2, 3, 3]);
        assert_eq!([1, 4, 5, 6].map(|it| count(Five, it)), [1, 4, 5, 3]);
    }

    #[test]
    fn fifo_queues_are_partitioned_only_with_per_group_deduplication() {
        let mut fifo = QueueAttributes::fifo();
        assert_eq!(partition_count(&fifo, Three, 50, 64), 1);
        if let Some(fifo) = &mut fifo.fifo {
            fifo.deduplication_scope = DeduplicationScope::MessageGroup;
        }
        let count = |(nodes, cores)| partition_count(&fifo, Three, nodes, cores);
        assert_eq!(
            [(1, 64), (3, 4), (3, 2), (3, u16::MAX)].map(count),
            [8, 3, 1, 8]
        );
        assert_eq!([(4, 64), (9, 1), (50, 1)].map(count), [8, 9, 32]);
    }
}
