//! Describes the queues in one local replica: their message counts, expiries and unfinished messages.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use bytes::Bytes;
use squorum_proto::gateway::{Backlog, QueueExpiry, ReplicaReport, UnfinishedMessage};
use squorum_queue::{inspect, read_message};
use squorum_store::{StateStore, Store, StoreError};
use squorum_types::{PartitionId, QueueId, Timestamp};

use crate::encryption::id_and_group;
use crate::replicas::{Expiry, ReadinessTotals};
use crate::shards::Replica;

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct QueueMessages {
    pub visible: u64,
    pub in_flight: u64,
    pub delayed: u64,
    /// Age of the oldest message that has not been deleted, or `None` if the queue is empty.
    pub oldest_age: Option<Duration>,
}

impl QueueMessages {
    pub fn total(&self) -> u64 {
        self.visible + self.in_flight + self.delayed
    }

    pub fn add(&mut self, backlog: &Backlog) {
        self.visible += backlog.visible;
        self.in_flight += backlog.in_flight;
        self.delayed += backlog.delayed;
        let age = backlog.oldest_age_ms.map(Duration::from_millis);
        self.oldest_age = self.oldest_age.max(age);
    }
}

pub fn backlog(queue: QueueId, totals: &ReadinessTotals, now: Timestamp) -> Backlog {
    Backlog {
        queue: queue.0,
        visible: totals.visible,
        in_flight: totals.in_flight,
        delayed: totals.delayed,
        oldest_age_ms: totals.oldest_sent_at.map(|at| now.ms_since(at)),
    }
}

pub(crate) fn backlogs(replica: &Replica, queues: &[QueueId]) -> Vec<Backlog> {
    let backlogs = queues.iter().map(|&queue| {
        let mut totals = ReadinessTotals::default();
        for (_, status) in replica.readiness.partitions_of(queue) {
            totals.add(&status);
        }
        backlog(queue, &totals, replica.log_clock.now())
    });
    backlogs.collect()
}

pub fn all_backlogs(replica: &Replica) -> impl Iterator<Item = Backlog> + use<> {
    let (queues, now) = (replica.readiness.queues(), replica.log_clock.now());
    queues
        .into_iter()
        .map(move |(queue, totals)| backlog(queue, &totals, now))
}

/// Describes all queues. `wall` is the current wall-clock time.
pub(crate) fn overview(replica: &Replica, wall: Timestamp) -> ReplicaReport {
    let expiries = replica.incidents.expiries(wall).into_iter();
    let suspects = replica.incidents.suspects().into_iter();
    ReplicaReport {
        backlogs: all_backlogs(replica).collect(),
        expiries: expiries.map(|(id, it)| encode_expiry(id, it)).collect(),
        suspect_queues: suspects.map(|(partition, _)| partition.queue.0).collect(),
        ..ReplicaReport::default()
    }
}

/// Finds messages of `queues` that consumers have received but not finished. The function blocks.
pub(crate) fn unfinished(
    store: &StateStore,
    replica: &Replica,
    queues: &[QueueId],
) -> Result<Vec<UnfinishedMessage>, StoreError> {
    let (suspects, mut found) = (
        BTreeMap::from_iter(replica.incidents.suspects()),
        Vec::new(),
    );
    for &queue in queues {
        let partition = |index| PartitionId { queue, index };
        let with_suspects = suspects.range(partition(0)..=partition(u16::MAX));
        let mut partitions = BTreeSet::from_iter(with_suspects.map(|(id, _)| *id));
        let statuses = replica.readiness.partitions_of(queue).into_iter();
        let with_messages = statuses.filter(|(_, status)| status.visible + status.in_flight > 0);
        partitions.extend(with_messages.map(|(id, _)| id));
        for partition in partitions {
            let suspects = suspects.get(&partition).map_or(&[][..], Vec::as_slice);
            found.extend(inspect_partition(store, replica, partition, suspects)?);
        }
    }
    Ok(found)
}

fn inspect_partition(
    store: &StateStore,
    replica: &Replica,
    partition: PartitionId,
    suspects: &[u64],
) -> Result<Vec<UnfinishedMessage>, StoreError> {
    let (view, shard) = (store.snapshot(), replica.id);
    let found = inspect(&view, shard, partition, suspects)?;
    replica.incidents.clear_suspects(partition, |seq| {
        suspects.contains(&seq) && !found.iter().any(|message| message.seq == seq)
    });
    let identified = found.into_iter().map(|delivery| {
        let stored = read_message(&view, shard, partition, delivery.lane, delivery.seq)?;
        let id = stored.as_ref().and_then(id_and_group).map(|(id, _)| id);
        Ok(UnfinishedMessage {
            queue: partition.queue.0,
            id: id.map_or_else(Bytes::new, |id| Bytes::copy_from_slice(&id.0)),
            lane: delivery.lane,
            seq: delivery.seq,
            receive_count: delivery.receive_count,
            first_received_at_ms: delivery.first_received_at.0,
            in_flight_since_ms: delivery.in_flight_since.map(|at| at.0),
            group_id: delivery.group_id,
            blocked_messages: delivery.blocked_messages,
        })
    });
    identified.collect()
}

pub fn encode_expiry(queue: QueueId, expiry: Expiry) -> QueueExpiry {
    QueueExpiry {
        queue: queue.0,
        messages: expiry.messages,
        first_at_ms: expiry.first_at.0,
        last_at_ms: expiry.last_at.0,
    }
}
