//! `GET /status/queue`: where a queue's partitions are.

use serde::{Deserialize, Serialize};

/// What `/status/queue` answers.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct QueueLocation {
    pub name: String,
    pub account: String,
    pub partitions: Vec<PartitionLocation>,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct PartitionLocation {
    pub partition: u16,
    pub shard: u16,
    /// 16 hexadecimal digits; `None` if nobody leads the shard.
    pub leader: Option<String>,
}
