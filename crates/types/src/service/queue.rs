use crate::{AccountId, QueueArn, QueueAttributes, QueueId, QueueName, Region, Timestamp};

/// A snapshot of a queue's metadata. The front end validates requests against this snapshot, and
/// the node uses its version to detect whether it is out of date.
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
    /// Identifies the key that is used to compute deduplication digests, or 0 if they are computed
    /// without a key. This is fixed when the queue is created.
    pub deduplication_key: u32,
    /// Number of partitions. It never changes for a FIFO queue, because it determines which
    /// partition stores each message group.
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
