//! Types for `GET /status/queue`, which reports the placement of a queue's partitions.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

/// The response to `GET /status/queue`.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct QueueLocation {
    /// The name of the queue.
    pub name: String,
    /// The ID of the account that owns the queue.
    pub account: String,
    /// The number of partitions that new messages are spread over. These are the first partitions.
    /// Null for a FIFO queue, which uses all of its partitions.
    pub active_partitions: Option<u16>,
    /// The queue's partitions.
    pub partitions: Vec<PartitionLocation>,
}

/// The shard that stores a partition, and the leader of that shard.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct PartitionLocation {
    /// The partition number.
    pub partition: u16,
    /// The number of the shard that stores the partition.
    pub shard: u16,
    /// The node ID of the shard's leader. Null if the shard has no leader.
    pub leader: Option<String>,
}
