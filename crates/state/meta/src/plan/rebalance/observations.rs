//! The facts that the planner needs in addition to the membership.

use std::collections::BTreeMap;

use squorum_types::{NodeId, ShardId};

/// The state of the cluster as seen by the node that plans.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Observations {
    /// The number of shards that the cluster was bootstrapped with.
    pub initial_shard_count: u16,
    /// Time without a response after which a node's replicas are rebuilt on other nodes.
    pub replace_after_ms: u64,
    /// The number of replicas per node up to which shards are added, if it is not the default.
    pub replicas_per_node: Option<usize>,
    pub meta_leader: Option<NodeId>,
    /// The condition of each member. A member that is missing has only just stopped responding.
    pub nodes: BTreeMap<NodeId, NodeCondition>,
    /// The size of one replica of each shard. A shard that is missing counts as empty.
    pub shard_bytes: BTreeMap<ShardId, u64>,
}

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct NodeCondition {
    /// Whether the node responds and has finished starting.
    pub is_up: bool,
    /// Time since the node last responded, or 0 if it is responding.
    pub silent_ms: u64,
    /// Whether the node has stopped replicating shards because other files filled its disk.
    pub is_standby: bool,
    pub disk: Option<DiskUsage>,
}

impl NodeCondition {
    pub const UP: NodeCondition = NodeCondition {
        is_up: true,
        silent_ms: 0,
        is_standby: false,
        disk: None,
    };
}

/// The part of a disk that is available to the state store. Other files are not included.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct DiskUsage {
    pub used_bytes: u64,
    pub capacity_bytes: u64,
}

impl DiskUsage {
    /// Returns `true` if more than `percent` of the capacity is in use once `bytes` are added.
    pub fn exceeds(self, percent: u64, bytes: u64) -> bool {
        let used_bytes = u128::from(self.used_bytes) + u128::from(bytes);
        used_bytes * 100 > u128::from(self.capacity_bytes) * u128::from(percent)
    }
}
