//! Widens and narrows standard queues.
//!
//! Partitions are never removed or closed, because dead letters and published messages may be on
//! their way to any of them. Narrowing a queue only reduces the number of partitions that gateways
//! prefer for new messages.

use std::collections::BTreeSet;

use squorum_store::{StoreError, View};
use squorum_types::ShardId;

use super::{PlacementRejection, SetPartitions};
use crate::command::context::Context;
use crate::{Cluster, ClusterMembership, PARTITIONS_MAX};

/// Returns `true` if `shards` are distinct and may all store partitions.
pub(in crate::command) fn are_open(membership: &ClusterMembership, shards: &[ShardId]) -> bool {
    let is_open = |shard: &ShardId| membership.placement.is_open(*shard);
    shards.iter().all(is_open) && BTreeSet::from_iter(shards).len() == shards.len()
}

impl SetPartitions {
    /// Applies the change without changing the queue's version, which would make the shards reject
    /// requests that are in flight. A new partition receives the queue's settings on first use.
    pub(super) fn apply<V: View>(
        self,
        context: &mut Context<'_, V>,
        cluster: &Cluster,
        membership: &ClusterMembership,
    ) -> Result<Result<(), PlacementRejection>, StoreError> {
        let record = context.live_queue(self.queue)?;
        // The ledger of a limited queue has one account for each partition.
        let record = record
            .filter(|it| it.info.partition_count == self.known_count && !it.info.is_confined());
        let Some(mut record) = record else {
            return Ok(Err(PlacementRejection::Outdated));
        };
        let info = &mut record.info;
        let shards = info.partitions(cluster.shard_count).map(|it| it.shard);
        let shards = Vec::from_iter(shards.chain(self.added));
        if info.attributes.is_fifo()
            || shards.len() > usize::from(PARTITIONS_MAX)
            || !(1..=shards.len()).contains(&usize::from(self.active_count))
            || !are_open(membership, &shards)
        {
            return Ok(Err(PlacementRejection::Invalid("list of partitions")));
        }
        context.applied.partitions_added |= shards.len() > usize::from(info.partition_count);
        info.partition_count = shards.len() as u16;
        (info.shards, info.extra_active_partitions) = (shards, self.active_count - 1);
        context.put_queue(&record);
        Ok(Ok(()))
    }
}
