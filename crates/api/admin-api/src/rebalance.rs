//! Types for `POST /cluster` and `/rebalance`, which control where replicas are stored.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use squorum_types::{GroupId, ShardId};

/// The body of `POST /cluster`.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct ClusterChange {
    /// The number of nodes that store each shard, either 3 or 5.
    pub replication_factor: u32,
}

/// The body of `POST /rebalance`.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case", tag = "step")]
pub enum RebalanceStep {
    /// Stops starting moves, except for repairs and drains.
    Pause,
    /// Resumes rebalancing.
    Resume,
    /// Moves one replica to another node.
    Move {
        /// The name of the Raft group, such as `shard-3` or `meta`.
        group: String,
        /// The name or ID of the member that has the replica.
        from: String,
        /// The name or ID of the member that receives the replica.
        to: String,
    },
}

/// The state of rebalancing, and the moves that remain.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct RebalanceStatus {
    /// The number of nodes that should store each shard.
    pub replication_factor: u32,
    /// Whether an operator has paused rebalancing.
    pub is_paused: bool,
    /// Whether no move, new shard or change of a preferred leader is in progress, planned or
    /// blocked, and `waiting_for` is empty.
    pub is_balanced: bool,
    /// The current number of shards.
    pub shard_count: u16,
    /// The number of shards after rebalancing.
    pub planned_shard_count: u16,
    /// The number of groups that are not led by their preferred leader, although it is running.
    pub pending_leader_transfers: u32,
    /// The IDs of the members that are joining, leaving, or down but not yet considered lost.
    pub waiting_for: Vec<String>,
    /// The moves in progress.
    pub moving: Vec<ReplicaMove>,
    /// The moves that follow, in order, if nothing else changes and rebalancing is not paused.
    pub planned: Vec<ReplicaMove>,
    /// The groups that need a repair or a drain that is not possible.
    pub blocked: Vec<BlockedGroup>,
    /// The share of each member.
    pub nodes: Vec<NodeShare>,
}

/// A change to the nodes that store a Raft group.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct ReplicaMove {
    /// The name of the Raft group.
    pub group: String,
    /// The IDs of the nodes that give up their replica.
    pub from: Vec<String>,
    /// The IDs of the nodes that receive a replica.
    pub to: Vec<String>,
    /// One of `repair`, `zone`, `drain`, `surplus`, `disk`, `data`, `balance` and `cancel`. Null for
    /// a move in progress.
    pub reason: Option<String>,
    /// The estimated size of the shard's backlog.
    pub bytes: u64,
}

/// A Raft group that cannot get the replicas that it needs.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct BlockedGroup {
    /// The name of the Raft group.
    pub group: String,
    /// `no-majority` if too many of the group's voters are down, or `no-destination` if no running
    /// node in a suitable zone has room for a replica.
    pub reason: String,
}

/// The replicas and leaderships of one member.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct NodeShare {
    /// The ID of the member.
    pub node: String,
    /// The member's zone. Null if it has none.
    pub zone: Option<String>,
    /// The number of shards that the member stores.
    pub replicas: u32,
    /// The number of shards that the member stores after rebalancing.
    pub planned_replicas: u32,
    /// The number of groups that the member is the preferred leader of after rebalancing.
    pub planned_leaders: u32,
    /// The estimated size of the backlog in the shards that the member stores.
    pub bytes: u64,
}

/// Parses the name of a Raft group. A number alone names a shard.
pub fn parse_group(text: &str) -> Result<GroupId, String> {
    if text == "meta" {
        return Ok(GroupId::META);
    }
    let shard = text.strip_prefix("shard-").unwrap_or(text).parse();
    let shard = shard.map_err(|_| "a group is named `meta` or `shard-N`, as in shard-3")?;
    Ok(GroupId::for_shard(ShardId(shard)))
}
