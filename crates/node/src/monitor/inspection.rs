//! Looks for stuck messages in the local replicas of the queues that may have some.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use squorum_queue::{inspect, read_message};
use squorum_store::Store;
use squorum_types::service::ServiceError;
use squorum_types::{PartitionId, QueueId};

use super::diagnosis::{PROCESSING_TIME_TAG, WAIT_MAX};
use super::{QueueMessages, StuckMessage};
use crate::encryption::id_and_group;
use crate::error::failed_read;
use crate::operations::Gateway;
use crate::routing;

/// Maximum number of partitions to inspect for one overview. If more are suspicious, they take turns.
const PARTITIONS_MAX: usize = 500;

/// The result of inspecting one queue.
#[derive(Debug)]
pub(super) struct Inspection {
    pub(super) unfinished: Vec<StuckMessage>,
    pub(super) processing_time: Duration,
}

/// The most recent inspection of each suspicious queue.
#[derive(Debug, Default)]
pub(super) struct Inspections {
    results: BTreeMap<QueueId, Inspection>,
    /// The ID of the queue whose turn is next.
    next: u64,
}

type Suspects = BTreeMap<PartitionId, Vec<u64>>;

impl Inspections {
    pub(super) fn get(&self, queue: QueueId) -> Option<&Inspection> {
        self.results.get(&queue)
    }

    /// Inspects the queues that have redelivered messages, or old messages and some in flight.
    pub(super) fn update<S: Store>(
        &mut self,
        gateway: &Gateway<S>,
        messages: &BTreeMap<QueueId, QueueMessages>,
    ) -> Result<(), ServiceError> {
        let shards = gateway.groups.shards.replicas().into_iter();
        let suspects = Suspects::from_iter(shards.flat_map(|shard| shard.incidents.suspects()));
        let slow = messages.iter().filter(|(queue, messages)| {
            let was_received = messages.in_flight > 0
                || self
                    .get(**queue)
                    .is_some_and(|it| !it.unfinished.is_empty());
            was_received && messages.oldest_age >= Some(WAIT_MAX)
        });
        let mut suspicious = BTreeSet::from_iter(slow.map(|(queue, _)| *queue));
        suspicious.extend(suspects.keys().map(|partition| partition.queue));
        self.results.retain(|queue, _| suspicious.contains(queue));

        let (next, mut budget) = (QueueId(self.next), PARTITIONS_MAX);
        for &queue in suspicious.range(next..).chain(suspicious.range(..next)) {
            if budget == 0 {
                self.next = queue.0;
                break;
            }
            let (inspection, partitions) = gateway.inspect_queue(queue, &suspects)?;
            self.results.insert(queue, inspection);
            budget = budget.saturating_sub(partitions.max(1));
        }
        Ok(())
    }
}

impl<S: Store> Gateway<S> {
    /// Inspects a queue, and also returns the number of partitions that had to be read.
    fn inspect_queue(
        &self,
        queue: QueueId,
        suspects: &Suspects,
    ) -> Result<(Inspection, usize), ServiceError> {
        let partition = |index| PartitionId { queue, index };
        let with_suspects = suspects.range(partition(0)..=partition(u16::MAX));
        let mut partitions = BTreeSet::from_iter(with_suspects.map(|(id, _)| *id));
        let info = self.groups.meta.live_queue(queue)?;
        for partition in info.iter().flat_map(|info| routing::partitions(info)) {
            let replica = self.find_shard(partition)?.replica();
            let status = replica
                .map(|it| it.readiness.status(partition))
                .unwrap_or_default();
            if status.visible + status.in_flight > 0 {
                partitions.insert(partition);
            }
        }
        let mut unfinished = Vec::new();
        for partition in &partitions {
            let suspects = suspects.get(partition).map_or(&[][..], Vec::as_slice);
            unfinished.extend(self.inspect_partition(*partition, suspects)?);
        }
        let tags = self.groups.meta.tags(queue)?.unwrap_or_default();
        let seconds = tags
            .get(PROCESSING_TIME_TAG)
            .and_then(|it| it.trim().parse().ok());
        let processing_time = seconds.map_or(WAIT_MAX, Duration::from_secs).max(WAIT_MAX);
        Ok((
            Inspection {
                unfinished,
                processing_time,
            },
            partitions.len(),
        ))
    }

    fn inspect_partition(
        &self,
        partition: PartitionId,
        suspects: &[u64],
    ) -> Result<Vec<StuckMessage>, ServiceError> {
        let Some(replica) = self.find_shard(partition)?.replica() else {
            return Ok(Vec::new());
        };
        let (view, shard) = (self.groups.store.snapshot(), replica.id);
        let found = inspect(&view, shard, partition, suspects).map_err(failed_read)?;
        replica.incidents.clear_suspects(partition, |seq| {
            suspects.contains(&seq) && !found.iter().any(|message| message.seq == seq)
        });
        let identified = found.into_iter().map(|delivery| {
            let stored = read_message(&view, shard, partition, delivery.lane, delivery.seq);
            let id = stored.map_err(failed_read)?.as_ref().and_then(id_and_group);
            Ok(StuckMessage {
                id: id.map(|(id, _)| id),
                delivery,
            })
        });
        identified.collect()
    }
}
