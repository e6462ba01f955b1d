//! The cluster status that `GET /status` returns and `squorum status` displays.
//!
//! The status is a pure function of the members' latest reports, as seen by one node. The
//! [`findings`] module detects problems, and [`FindingKind`] lists and documents them.

mod build;
mod drops;
mod findings;
mod history_conflict;
mod json;
mod kind;
mod names;
mod placement;
mod placement_findings;
#[cfg(test)]
mod placement_tests;
mod push;
#[cfg(test)]
mod reference;
#[cfg(test)]
mod tests;
mod topology;
mod unreachable;
mod upgrade;

use serde::{Deserialize, Serialize};

pub(crate) use self::build::is_stable;
pub use self::build::{StatusInput, cluster_status};
pub use self::drops::merge_drops;
pub use self::kind::FindingKind;
pub use self::names::NodeNames;
pub(crate) use self::placement::placement_status;
pub use self::placement::{GroupCondition, PlacementStatus};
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
    #[serde(flatten, with = "json::health")]
    pub health: ClusterHealth,
    /// A summary of the placement, or `None` if every member stores every shard.
    #[serde(default)]
    pub placement: Option<PlacementStatus>,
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
    /// The cluster is available, and there are no warnings or critical findings.
    Healthy,
    /// The cluster is available, but at least one warning or critical finding needs attention.
    Degraded,
    /// The responding node cannot serve requests, because it cannot reach a majority or no group
    /// has a leader.
    #[serde(rename = "unavailable")]
    NoQuorum,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct NodeStatus {
    pub id: String,
    /// The node's human-readable name, if known.
    #[serde(default)]
    pub name: Option<String>,
    /// The node's zone, if it has one.
    #[serde(default)]
    pub zone: Option<String>,
    pub address: String,
    pub state: NodeState,
    #[serde(default)]
    pub membership: MembershipStatus,
    /// The ID of the member that this node is replacing, if any.
    #[serde(default)]
    pub replaces: Option<String>,
    /// Time since the node last responded, or `None` if it has not responded since the reporting
    /// node started.
    #[serde(flatten, with = "json::last_seen_ms")]
    pub last_seen_ms: Option<u64>,
    pub version: Option<String>,
    /// Number of Raft groups that the node leads.
    #[serde(flatten, with = "json::leader_count")]
    pub leader_count: u32,
    /// Number of shards that the node stores or is receiving.
    #[serde(default)]
    pub replica_count: u32,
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

/// The current stage in a member's life cycle.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum MembershipStatus {
    /// The node has joined. Without a placement, it is a voter in every group.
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
    /// Whether enough replicas are running, or `None` if the cluster has no placement.
    #[serde(default)]
    pub condition: Option<GroupCondition>,
    /// The voters that the group will have after its current move, if it is moving.
    #[serde(default)]
    pub moving_to: Option<Vec<String>>,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct ReplicaStatus {
    pub node: String,
    /// Whether the replica is a voter according to the group's leader.
    #[serde(flatten, with = "json::is_voter")]
    pub is_voter: bool,
    /// The index of the last applied entry in the node's latest report.
    #[serde(flatten, with = "json::applied_index")]
    pub applied_index: Option<u64>,
    /// Number of entries in the group's log that the replica has not applied.
    pub lag_entries: Option<u64>,
    /// A digest of the replica's state after the entry at `digest_index` was applied.
    pub digest: Option<String>,
    pub digest_index: Option<u64>,
}

/// A problem or an ongoing change that an operator should be aware of.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Finding {
    /// The [code](FindingKind::code) of the finding's kind. This is a string so that codes from newer
    /// nodes are preserved. Older nodes do not send a code.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub code: Option<String>,
    pub severity: Severity,
    /// A one-line summary of the problem, written like an error message with no final period.
    pub what: String,
    /// The cause or the consequences of the problem, in complete sentences.
    pub why: String,
    /// The recommended action, in complete sentences.
    pub next_step: String,
}

impl Finding {
    /// Creates a finding with the lowest severity that its kind can have.
    pub fn new(
        kind: FindingKind,
        what: impl Into<String>,
        why: impl Into<String>,
        next_step: impl Into<String>,
    ) -> Finding {
        Finding {
            code: Some(kind.code().to_owned()),
            severity: kind.severities()[0],
            what: what.into(),
            why: why.into(),
            next_step: next_step.into(),
        }
    }

    /// If `condition` is `true`, raises the severity to the highest level that is allowed for this
    /// kind of finding.
    #[must_use]
    pub fn escalate_if(mut self, condition: bool) -> Finding {
        let highest = self.kind().and_then(|kind| kind.severities().last());
        if condition && let Some(highest) = highest {
            self.severity = *highest;
        }
        self
    }

    /// Returns the kind of the finding, or `None` if its code is missing or unknown to this version.
    pub fn kind(&self) -> Option<FindingKind> {
        FindingKind::from_code(self.code.as_deref()?)
    }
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
        let stopped = reason
            .as_deref()
            .and_then(history_conflict::stopped_at_start);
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
            health: ClusterHealth::NoQuorum,
            placement: None,
            nodes: Vec::new(),
            waiting: Vec::new(),
            groups: Vec::new(),
            findings: vec![stopped.unwrap_or(starting)],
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
            let is_loss = finding.kind() == Some(FindingKind::NotificationsDropped);
            std::cmp::Reverse((finding.severity, is_loss))
        });
    }
}
