//! The cluster status that `GET /status` returns and `squorum status` displays.
//!
//! The status is a pure function of the members' latest reports, as seen by one node. The
//! [`findings`] module detects problems, and [`FindingKind`] lists and documents them.

mod build;
mod findings;
#[cfg(test)]
mod tests;
mod topology;
mod upgrade;

use serde::{Deserialize, Serialize};

pub(crate) use self::build::is_stable;
pub use self::build::{StatusInput, cluster_status};
pub use self::upgrade::FeatureLevels;

/// The status of a cluster as seen by one node. Node IDs and digests are formatted as 16
/// hexadecimal digits, and cluster IDs as 32.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct ClusterStatus {
    /// The cluster ID, or `None` if the responding node is not in a cluster yet.
    pub cluster_id: Option<String>,
    /// The ID of the responding node.
    pub this_node: Option<String>,
    /// The version of the responding node's binary.
    pub version: String,
    /// The lowest feature level among the metadata group and all shards, as known to the responding
    /// node. It increases when an upgrade is finished.
    #[serde(default)]
    pub feature_level: Option<u32>,
    #[serde(rename = "verdict")]
    pub health: ClusterHealth,
    /// The members, ordered by ID.
    pub nodes: Vec<NodeStatus>,
    /// The nodes that are waiting to be added to the cluster, ordered by ID.
    #[serde(default)]
    pub waiting: Vec<WaitingNode>,
    /// The metadata group, followed by the shards.
    pub groups: Vec<GroupStatus>,
    /// The findings, ordered from most to least severe.
    pub findings: Vec<Finding>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum ClusterHealth {
    #[serde(rename = "well")]
    Healthy,
    /// The cluster is available, but at least one warning or critical finding needs attention.
    Degraded,
    /// The responding node cannot serve requests, because it cannot reach a majority or no group
    /// has a leader.
    NoQuorum,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct NodeStatus {
    pub id: String,
    /// The node's human-readable name, if known.
    #[serde(default)]
    pub name: Option<String>,
    pub address: String,
    pub state: NodeState,
    #[serde(default)]
    pub membership: MembershipStatus,
    /// The ID of the member that this node is replacing, if any.
    #[serde(default)]
    pub replaces: Option<String>,
    /// Time since the node last responded, or `None` if it has not responded since the reporting
    /// node started.
    pub last_heard_ms: Option<u64>,
    pub version: Option<String>,
    /// Number of Raft groups that the node leads.
    pub leads: u32,
    pub disk_free_bytes: Option<u64>,
    pub disk_total_bytes: Option<u64>,
    /// The offset of the node's wall clock from the responding node's clock. A positive value means
    /// that the node is ahead.
    pub clock_offset_ms: Option<i64>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum NodeState {
    Alive,
    Unreachable,
}

/// The stage of a node's membership in the cluster.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum MembershipStatus {
    /// The node is a voter in every group.
    #[default]
    Active,
    Joining,
    Leaving,
}

/// A node that is waiting to be added to the cluster.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct WaitingNode {
    pub id: String,
    pub address: String,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct GroupStatus {
    /// The name of the group, such as `meta` or `shard-0`.
    pub name: String,
    pub leader: Option<String>,
    pub term: u64,
    pub replicas: Vec<ReplicaStatus>,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct ReplicaStatus {
    pub node: String,
    /// Whether the replica is a voter according to the group's leader.
    #[serde(default)]
    pub votes: bool,
    /// The index of the last applied entry in the node's latest report.
    pub applied: Option<u64>,
    /// Number of entries in the group's log that the replica has not applied.
    pub lag_entries: Option<u64>,
    /// A digest of the replica's state after the entry at `digest_index` was applied.
    pub digest: Option<String>,
    pub digest_index: Option<u64>,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Finding {
    pub severity: Severity,
    pub what: String,
    pub why: String,
    pub next_step: String,
}

/// The severity of a finding. The variants are ordered from least to most severe.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Severity {
    Info,
    Warning,
    Critical,
}

impl ClusterStatus {
    /// Returns the status of a node that is not in a cluster yet. `reason` describes what the node
    /// is waiting for, if known.
    pub fn waiting(reason: Option<String>) -> ClusterStatus {
        let finding = Finding {
            severity: Severity::Critical,
            what: "this node does not serve yet".to_owned(),
            why: reason.unwrap_or_else(|| "it is starting".to_owned()),
            next_step:
                "resolve the cause above. A new cluster needs all of its seeds to run and agree, \
                        and an existing cluster has to add this node"
                    .to_owned(),
        };
        ClusterStatus {
            cluster_id: None,
            this_node: None,
            version: env!("CARGO_PKG_VERSION").to_owned(),
            feature_level: None,
            health: ClusterHealth::NoQuorum,
            nodes: Vec::new(),
            waiting: Vec::new(),
            groups: Vec::new(),
            findings: vec![finding],
        }
    }

    /// Adds a finding and updates the overall health accordingly.
    pub fn add(&mut self, finding: Finding) {
        if self.health == ClusterHealth::Healthy && finding.severity > Severity::Info {
            self.health = ClusterHealth::Degraded;
        }
        self.findings.push(finding);
        self.findings
            .sort_by_key(|finding| std::cmp::Reverse(finding.severity));
    }
}
