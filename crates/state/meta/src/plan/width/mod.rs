//! Decides which shards store a queue, and over how many partitions a standard queue spreads its
//! messages. This applies only to a cluster that has a replication factor.

mod demand;
mod shards;
#[cfg(test)]
mod tests;
mod tracker;

pub use self::demand::{ClusterLoad, PartitionLoad, ShardLoad};
pub use self::shards::{OpenShards, STANDARD_PARTITIONS};
pub use self::tracker::{WidthChange, WidthReason, WidthTracker};
