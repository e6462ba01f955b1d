//! Support for tests.

use squorum_types::service::QueueInfo;
use squorum_types::{AccountId, QueueAttributes, QueueId, QueueName, Region, Timestamp};

/// Returns a standard queue with one partition.
#[allow(clippy::unwrap_used, reason = "only used in tests")]
pub fn queue(id: u64, name: &str) -> QueueInfo {
    QueueInfo {
        controls: Default::default(),
        limits_epoch: 0,
        id: QueueId(id),
        account: AccountId::default(),
        region: Region::default(),
        name: QueueName::parse(name).unwrap(),
        version: 1,
        attributes: QueueAttributes::standard(),
        deduplicates_by_group: false,
        deduplication_key: 0,
        partition_count: 1,
        created_at: Timestamp(0),
        modified_at: Timestamp(0),
        extra_active_partitions: 0,
        shards: Vec::new(),
    }
}
