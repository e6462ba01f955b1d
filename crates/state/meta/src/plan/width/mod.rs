//! Decides which shards store a queue, and over how many partitions a standard queue spreads its
//! messages.

mod demand;
mod shards;
#[cfg(test)]
mod tests;
mod tracker;

pub use self::demand::{ClusterLoad, PartitionLoad, ShardLoad};
pub use self::shards::OpenShards;
pub use self::tracker::{WidthChange, WidthReason, WidthTracker};
