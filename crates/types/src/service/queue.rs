use crate::{AccountId, QueueArn, QueueAttributes, QueueId, QueueName, Region, Timestamp};

/// A snapshot of a queue's metadata. The front end validates requests against this snapshot. The
/// node then checks the snapshot's version to detect whether the metadata has changed in the
/// meantime.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct QueueInfo {
    pub id: QueueId,
    pub account: AccountId,
    pub region: Region,
    pub name: QueueName,
    /// A counter that increases whenever the attributes change.
    pub version: u64,
    pub attributes: QueueAttributes,
    /// Whether deduplication is scoped to the message group. This is fixed when the queue is
    /// created.
    pub deduplicates_by_group: bool,
    /// The number of the key that is used to compute deduplication digests, or 0 if no key is used.
    /// This is fixed when the queue is created.
    pub deduplication_key: u32,
    /// Number of partitions in the queue. For a FIFO queue this number never changes, because it is
    /// used to map each message group to a partition.
    pub partition_count: u16,
    pub created_at: Timestamp,
    pub modified_at: Timestamp,
}

impl QueueInfo {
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
