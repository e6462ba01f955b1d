//! Types for `/recovery`, which brings back shards that have lost their majority.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

/// The body of `POST /recovery`.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct RecoveryRequest {
    /// The names or IDs of the members to remove. They must be exactly those in the plan.
    pub lost: Vec<String>,
}

/// The shards that have lost their majority, and how each of them is recovered.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct ShardRecoveryPlan {
    /// The IDs of the members that the recovery removes permanently.
    pub lost: Vec<String>,
    /// The shards to recover. The list is empty if every shard has a majority.
    pub shards: Vec<RecoveredShard>,
}

/// The recovery of one shard.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct RecoveredShard {
    /// The name of the Raft group, such as `shard-3`.
    pub group: String,
    /// The IDs of the shard's nodes that do not respond.
    pub lost: Vec<String>,
    /// The ID of the node on which the shard restarts.
    pub node: String,
    /// Whether that node has a replica. If not, the shard restarts empty.
    pub has_survivor: bool,
    /// The number of messages in that replica, not counting the end of its log.
    pub messages: u64,
}
