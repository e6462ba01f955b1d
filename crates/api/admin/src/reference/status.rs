//! Copies of the `GET /status` response types, which are only used to generate the documentation.
//!
//! The real types are defined in `squorum-cluster`, which does not depend on `schemars`. A test
//! checks that the types in this module cover every field of the real response.
#![allow(dead_code, reason = "the types exist only to generate a schema")]

use schemars::JsonSchema;
use serde_json::{Value, json};
use squorum_admin_api::status::{Certificate, ClusterStatus};

use super::schema::{fields, schema};

/// Old field names that are still sent for compatibility. The documentation only lists the new
/// names of these fields.
const LEGACY_FIELDS: [&str; 5] = [
    "verdict",
    "nodes[].last_heard_ms",
    "nodes[].leads",
    "groups[].replicas[].votes",
    "groups[].replicas[].applied",
];

#[derive(JsonSchema)]
#[schemars(rename = "ClusterStatus")]
pub(super) struct Status {
    /// The overall health of the cluster.
    health: Health,
    /// The cluster ID, as 32 hexadecimal digits. Null if the node has not joined a cluster yet.
    cluster_id: Option<String>,
    /// The ID of the responding node. Null while the node is starting.
    this_node: Option<String>,
    /// The version of the responding node.
    version: String,
    /// The feature level that the metadata group and all shards use.
    feature_level: Option<u32>,
    /// A summary of the placement. Null if the cluster has no replication factor.
    placement: Option<Placement>,
    /// The members, sorted by ID.
    nodes: Vec<Node>,
    /// The nodes that are waiting to join, sorted by ID.
    waiting: Vec<WaitingNode>,
    /// The metadata group, followed by the shards.
    groups: Vec<Group>,
    /// Problems and notices, most severe first.
    findings: Vec<Finding>,
    /// The TLS certificates of the responding node.
    certificates: Vec<Certificate>,
    /// The moment that the last complete backup captured, in milliseconds since the Unix epoch.
    /// Null if the cluster has not been backed up.
    last_backup_at_ms: Option<u64>,
}

#[derive(JsonSchema)]
#[schemars(rename_all = "kebab-case")]
#[schemars(rename = "ClusterHealth")]
enum Health {
    /// No action is needed.
    Healthy,
    /// The cluster is serving requests, but a problem needs attention. See `findings` for details.
    Degraded,
    /// The responding node cannot reach a quorum, or no Raft group has a leader.
    Unavailable,
}

#[derive(JsonSchema)]
#[schemars(rename = "PlacementStatus")]
struct Placement {
    /// The number of nodes that should store each shard.
    replication_factor: u32,
    /// Whether rebalancing is paused.
    is_paused: bool,
    /// The number of shards.
    shard_count: u32,
    /// The number of shards that have a majority, but too few running replicas.
    under_replicated_shards: u32,
    /// The number of shards that have no running majority.
    unavailable_shards: u32,
    /// The number of Raft groups that are moving to other nodes.
    moves_in_progress: u32,
}

#[derive(JsonSchema)]
#[schemars(rename = "NodeStatus")]
struct Node {
    /// The node ID.
    id: String,
    /// The name of the node, if it is known.
    name: Option<String>,
    /// The zone of the node, if it has one.
    zone: Option<String>,
    /// The address at which other nodes connect to the node.
    address: String,
    /// Either `alive` or `unreachable`.
    state: String,
    /// One of `active`, `joining` or `leaving`. Without a replication factor, an active member
    /// votes in every Raft group.
    membership: String,
    /// The ID of the member that the node is replacing, if any.
    replaces: Option<String>,
    /// The number of milliseconds since the last contact with the node. Null if there has been no
    /// contact since the responding node started.
    last_seen_ms: Option<u64>,
    /// The version that the node is running.
    version: Option<String>,
    /// The number of Raft groups that the node leads.
    leader_count: u32,
    /// The number of shards that the node stores or is receiving.
    replica_count: u32,
    /// The free space on the node's data disk.
    disk_free_bytes: Option<u64>,
    /// The size of the node's data disk.
    disk_total_bytes: Option<u64>,
    /// The difference between the member's clock and the responding node's clock. Positive if the
    /// member's clock is ahead.
    clock_offset_ms: Option<i64>,
}

#[derive(JsonSchema)]
struct WaitingNode {
    /// The node ID, which you can pass to `POST /nodes`.
    id: String,
    /// The address at which other nodes connect to the node.
    address: String,
}

#[derive(JsonSchema)]
#[schemars(rename = "GroupStatus")]
struct Group {
    /// The name of the Raft group, such as `meta` or `shard-0`.
    name: String,
    /// The node ID of the leader. Null if the group has no leader.
    leader: Option<String>,
    /// The current Raft term.
    term: u64,
    /// The group's replicas. Every member has a replica of the metadata group.
    replicas: Vec<Replica>,
    /// One of `healthy`, `starting`, `under-replicated` or `unavailable`. Null if the cluster has no
    /// replication factor.
    condition: Option<String>,
    /// The IDs of the voters after the current move. Null if the group is not moving.
    moving_to: Option<Vec<String>>,
}

#[derive(JsonSchema)]
#[schemars(rename = "ReplicaStatus")]
struct Replica {
    /// The ID of the node that hosts the replica.
    node: String,
    /// Whether the replica is a voter, according to the group's leader.
    is_voter: bool,
    /// The index of the last entry that the replica has reported as applied.
    applied_index: Option<u64>,
    /// The number of entries between `applied_index` and the end of the group's log.
    lag_entries: Option<u64>,
    /// A digest of the replica's state at `digest_index`, as 16 hexadecimal digits.
    digest: Option<String>,
    /// The log index at which `digest` was computed.
    digest_index: Option<u64>,
}

#[derive(JsonSchema)]
struct Finding {
    /// A stable identifier for the kind of finding. Scripts should check this field rather than the
    /// descriptive text.
    code: String,
    /// One of `info`, `warning` or `critical`.
    severity: String,
    /// A description of the problem.
    what: String,
    /// The cause or consequence of the problem.
    why: String,
    /// The recommended action.
    next_step: String,
}

fn collect_paths(path: &str, value: &Value, paths: &mut Vec<String>) {
    for element in value.as_array().into_iter().flatten() {
        collect_paths(&format!("{path}[]."), element, paths);
    }
    for (name, field) in value.as_object().into_iter().flatten() {
        paths.push(format!("{path}{name}"));
        let separator = if field.is_object() { "." } else { "" };
        collect_paths(&format!("{path}{name}{separator}"), field, paths);
    }
}

#[test]
fn every_status_field_is_documented() {
    let sample = json!({
        "version": "", "verdict": "well",
        "nodes": [{"id": "", "address": "", "state": "alive", "leads": 0}],
        "placement": {
            "replication_factor": 3, "is_paused": false, "shard_count": 0,
            "under_replicated_shards": 0, "unavailable_shards": 0, "moves_in_progress": 0,
        },
        "waiting": [{"id": "", "address": ""}],
        "groups": [{"name": "", "term": 0, "replicas": [{"node": ""}]}],
        "findings": [{"code": "", "severity": "info", "what": "", "why": "", "next_step": ""}],
    });
    let status: ClusterStatus = serde_json::from_value(sample).unwrap();
    let mut paths = Vec::new();
    collect_paths("", &json!(status), &mut paths);
    let schema = schema::<Status>();
    let documented = fields("", &schema);
    for path in paths
        .iter()
        .filter(|path| !LEGACY_FIELDS.contains(&path.as_str()))
    {
        let is_documented = documented.iter().any(|(name, _)| name == path);
        assert!(is_documented, "{path} is missing from reference/status.rs");
    }
}
