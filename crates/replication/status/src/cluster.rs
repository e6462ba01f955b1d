//! The status of a cluster, its members and its Raft groups.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::catalog::findings::{FindingKind, Severity};
use crate::finding::Finding;
use crate::scrub::ScrubStatus;

/// The status of a cluster as seen by one node.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct ClusterStatus {
    /// The cluster ID, as 32 hexadecimal digits. Null if the node has not joined a cluster yet.
    pub cluster_id: Option<String>,
    /// The ID of the responding node. Null while the node is starting.
    pub this_node: Option<String>,
    /// The version of the responding node.
    pub version: String,
    /// The lowest feature level among the metadata group and all shards. It increases when an
    /// upgrade is finished.
    pub feature_level: Option<u32>,
    /// The longest round trip between members for which the cluster was bootstrapped. Null while the
    /// node is starting.
    pub max_round_trip_ms: Option<u32>,
    /// The overall health of the cluster.
    pub health: ClusterHealth,
    /// A summary of the placement. Null while the node is starting.
    pub placement: Option<PlacementStatus>,
    /// The members, sorted by ID.
    pub nodes: Vec<NodeStatus>,
    /// The nodes that are waiting to join, sorted by ID.
    pub waiting: Vec<WaitingNode>,
    /// The metadata group, followed by the shards.
    pub groups: Vec<GroupStatus>,
    /// Problems and notices, most severe first.
    pub findings: Vec<Finding>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub enum ClusterHealth {
    /// The cluster is serving requests, and there are no warnings or critical findings.
    Healthy,
    /// The cluster is serving requests, but a problem needs attention. See `findings` for details.
    Degraded,
    /// The responding node cannot reach a quorum, or no Raft group has a leader.
    #[serde(rename = "unavailable")]
    NoQuorum,
}

/// A summary of the placement of all shards.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct PlacementStatus {
    /// The number of nodes that should store each shard.
    pub replication_factor: u32,
    /// Whether rebalancing is paused.
    pub is_paused: bool,
    /// The number of shards.
    pub shard_count: u32,
    /// The number of shards that have a majority, but too few running replicas.
    pub under_replicated_shards: u32,
    /// The number of shards that have no running majority.
    pub unavailable_shards: u32,
    /// The number of Raft groups that are moving to other nodes.
    pub moves_in_progress: u32,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct NodeStatus {
    /// The node ID.
    pub id: String,
    /// The name of the node, if it is known.
    pub name: Option<String>,
    /// The zone of the node, if it has one.
    pub zone: Option<String>,
    /// The address at which other nodes connect to the node.
    pub address: String,
    /// Whether the node responds.
    pub state: NodeState,
    /// The stage of the node's membership.
    pub membership: MembershipStatus,
    /// The ID of the member that the node is replacing, if any.
    pub replaces: Option<String>,
    /// The number of milliseconds since the last contact with the node. Null if there has been no
    /// contact since the responding node started.
    pub last_seen_ms: Option<u64>,
    /// The version that the node is running.
    pub version: Option<String>,
    /// The number of Raft groups that the node leads.
    pub leader_count: u32,
    /// The number of shards that the node stores or is receiving.
    pub replica_count: u32,
    /// The free space on the node's data disk.
    pub disk_free_bytes: Option<u64>,
    /// The size of the node's data disk.
    pub disk_total_bytes: Option<u64>,
    /// The difference between the member's clock and the responding node's clock. Positive if the
    /// member's clock is ahead.
    pub clock_offset_ms: Option<i64>,
    /// Whether the node may lead Raft groups. Null if the node is unreachable or has just started.
    pub standing: Option<Standing>,
    /// The time that the node waits for a majority, for its disk and for a CPU, averaged over two
    /// seconds. Null whenever `standing` is.
    pub cost_ms: Option<u32>,
    /// The IDs of the running members that the node cannot reach.
    pub cut_members: Vec<String>,
    /// Whether the node holds a stop permit from `squorum node prepare-stop`.
    pub has_stop_permit: bool,
    /// The state of the node's scrubber. Null if the node has not reported it.
    pub scrub: Option<ScrubStatus>,
}

/// A node's suitability to lead Raft groups. The variants are ordered from best to worst.
#[derive(
    Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize, JsonSchema,
)]
#[serde(rename_all = "kebab-case")]
pub enum Standing {
    /// The node may lead groups.
    #[default]
    Eligible,
    /// The node was impaired recently, and receives no leaderships yet.
    Recovering,
    /// The node is impaired because it has more cut links than another member.
    BadlyConnected,
    /// The node is impaired because its network, disk or CPU is much slower than that of the others.
    Slow,
}

impl Standing {
    /// Returns `true` if the node hands over its leaderships.
    pub fn is_impaired(self) -> bool {
        self > Standing::Recovering
    }
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub enum NodeState {
    Alive,
    Unreachable,
}

/// The current stage in a member's life cycle.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub enum MembershipStatus {
    Active,
    Joining,
    Leaving,
}

/// A node that is waiting to be added to the cluster.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct WaitingNode {
    /// The node ID, which you can pass to `POST /nodes`.
    pub id: String,
    /// The name of the node. Null if it has none.
    pub name: Option<String>,
    /// The address at which other nodes connect to the node.
    pub address: String,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct GroupStatus {
    /// The name of the Raft group, such as `meta` or `shard-0`.
    pub name: String,
    /// The node ID of the leader. Null if the group has no leader or is stalled.
    pub leader: Option<String>,
    /// Whether the group has a leader that makes no progress.
    pub is_stalled: bool,
    /// The current Raft term.
    pub term: u64,
    /// The group's replicas. Every member has a replica of the metadata group.
    pub replicas: Vec<ReplicaStatus>,
    /// Whether enough replicas are running.
    pub condition: Option<GroupCondition>,
    /// The IDs of the voters after the current move. Null if the group is not moving.
    pub moving_to: Option<Vec<String>>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub enum GroupCondition {
    /// The group has as many running replicas as it should.
    Healthy,
    /// The shard has just been added, and is not used by any queue yet.
    Starting,
    /// A majority of the voters is running, but the group has fewer running replicas than it should.
    UnderReplicated,
    /// No majority of the voters is running.
    Unavailable,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct ReplicaStatus {
    /// The ID of the node that hosts the replica.
    pub node: String,
    /// Whether the replica is a voter, according to the group's leader.
    pub is_voter: bool,
    /// The index of the last entry that the replica has reported as applied.
    pub applied_index: Option<u64>,
    /// The number of entries between `applied_index` and the end of the group's log.
    pub lag_entries: Option<u64>,
    /// Whether the replica has applied everything that any replica had applied two seconds earlier.
    /// Null if its node is unreachable.
    pub is_current: Option<bool>,
    /// A digest of the replica's state at `digest_index`, as 16 hexadecimal digits.
    pub digest: Option<String>,
    /// The log index at which `digest` was computed.
    pub digest_index: Option<u64>,
}

impl ClusterStatus {
    /// Returns the status of a node that is not in a cluster yet. `reason` describes what the node
    /// is waiting for, if known.
    pub fn waiting(reason: Option<String>) -> ClusterStatus {
        let starting = Finding::new(
            FindingKind::NodeStarting,
            "this node is not serving requests yet",
            match reason {
                Some(reason) => format!("Startup has not completed: {reason}."),
                None => "The node is still starting.".to_owned(),
            },
            "If you are bootstrapping a new cluster, make sure that all seeds are running \
             with the same settings. If this node is joining an existing cluster, run \
             `squorum status` on one of the members to see the command that adds it.",
        );
        ClusterStatus {
            cluster_id: None,
            this_node: None,
            version: env!("CARGO_PKG_VERSION").to_owned(),
            feature_level: None,
            max_round_trip_ms: None,
            health: ClusterHealth::NoQuorum,
            placement: None,
            nodes: Vec::new(),
            waiting: Vec::new(),
            groups: Vec::new(),
            findings: vec![starting],
        }
    }

    /// Adds a finding and updates the overall health accordingly.
    pub fn add(&mut self, finding: Finding) {
        if self.health == ClusterHealth::Healthy && finding.severity > Severity::Info {
            self.health = ClusterHealth::Degraded;
        }
        self.findings.push(finding);
        // Among findings of equal severity, the loss of messages comes first.
        self.findings.sort_by_key(|finding| {
            let is_loss = matches!(
                finding.kind(),
                Some(FindingKind::NotificationsDropped | FindingKind::ScheduleRunsLost)
            );
            std::cmp::Reverse((finding.severity, is_loss))
        });
    }
}
