use crate::controls::Controls;
use crate::{
    AccountId, Partition, PartitionId, QueueArn, QueueAttributes, QueueId, QueueName, Region,
    ShardId, Timestamp,
};

/// A snapshot of a queue's metadata. The front end validates requests against this snapshot. The
/// node then checks the snapshot's version to detect whether the metadata has changed in the
/// meantime.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct QueueInfo {
    pub id: QueueId,
    pub account: AccountId,
    pub region: Region,
    pub name: QueueName,
    /// A counter that increases whenever the attributes or the controls change.
    pub version: u64,
    pub attributes: QueueAttributes,
    pub controls: Controls,
    /// The version at which the limits last started an epoch, or 0 if the queue has no limits.
    pub limits_epoch: u64,
    /// Whether deduplication is scoped to the message group. This is fixed when the queue is
    /// created.
    pub deduplicates_by_group: bool,
    /// The number of the key that is used to compute deduplication digests, or 0 if no key is used.
    /// This is fixed when the queue is created.
    pub deduplication_key: u32,
    /// Number of partitions in the queue. For a FIFO queue this number never changes, because it is
    /// used to map each message group to a partition.
    pub partition_count: u16,
    /// The shard of each partition. Entries are only ever appended. If the list is empty, the
    /// shards are computed by [`PartitionId::shard`].
    pub shards: Vec<ShardId>,
    /// The number of partitions, besides the first, that gateways spread new messages over.
    pub extra_active_partitions: u16,
    pub created_at: Timestamp,
    pub modified_at: Timestamp,
}

impl QueueInfo {
    /// The retention period of the queue of a schedule group. No other queue can have it.
    pub const SCHEDULE_RETENTION_SECONDS: u32 = u32::MAX;

    pub fn stores_schedules(&self) -> bool {
        self.attributes.message_retention_seconds == Self::SCHEDULE_RETENTION_SECONDS
    }

    /// Returns the partition with the given index, or `None` if this version of the queue does not
    /// have it. `initial_shard_count` is the number of shards that the cluster was bootstrapped with.
    pub fn partition(&self, index: u16, initial_shard_count: u16) -> Option<Partition> {
        let queue = self.id;
        let id = PartitionId { queue, index };
        let shard = match self.shards.as_slice() {
            [] if index < self.partition_count.max(1) => id.shard(initial_shard_count),
            shards => *shards.get(usize::from(index))?,
        };
        Some(Partition { id, shard })
    }

    /// Returns all partitions in order. See [`partition`](Self::partition).
    pub fn partitions(&self, initial_shard_count: u16) -> impl Iterator<Item = Partition> + Clone {
        let indexes = 0..self.partition_count.max(1);
        indexes.filter_map(move |index| self.partition(index, initial_shard_count))
    }

    /// Returns the number of partitions that gateways spread new messages over. These are the first
    /// partitions of the queue.
    pub fn active_partitions(&self) -> u16 {
        match self.is_confined() {
            true => 1,
            false => self.extra_active_partitions.saturating_add(1),
        }
    }

    /// Returns `true` if all new messages go to the first partition, which holds the ledger of the
    /// queue's limits.
    pub fn is_confined(&self) -> bool {
        self.limits_epoch > 0 && !self.attributes.is_fifo()
    }

    pub fn arn(&self) -> QueueArn {
        QueueArn {
            region: self.region.clone(),
            account: self.account.clone(),
            name: self.name.clone(),
        }
    }
}

/// The number of messages in a queue, by state.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct QueueCounters {
    pub visible: u64,
    pub in_flight: u64,
    pub delayed: u64,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct QueueDescription {
    pub info: QueueInfo,
    pub counters: QueueCounters,
}
