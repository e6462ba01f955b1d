//! The response of `GET /status`. Most types are defined in `squorum-status`.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
pub use squorum_status::{
    ClusterHealth, ClusterStatus, Finding, FindingKind, GroupCondition, GroupStatus,
    MembershipStatus, NodeState, NodeStatus, PlacementStatus, ReplicaStatus, ScrubStatus, Severity,
    Standing, TaskState, TaskStatus, WaitingNode,
};

/// The response to `GET /status`.
// A client that needs only the `ClusterStatus` can deserialize that type instead.
#[derive(Clone, Debug, Serialize, JsonSchema)]
#[schemars(rename = "ClusterStatus")]
pub struct StatusReport {
    #[serde(flatten)]
    pub cluster: ClusterStatus,
    /// The TLS certificates of the responding node.
    pub certificates: Vec<Certificate>,
    /// The moment that the last complete backup captured, in milliseconds since the Unix epoch.
    /// Null if the cluster has not been backed up.
    pub last_backup_at_ms: Option<u64>,
    /// The background tasks of the responding node. Empty while it is starting.
    pub tasks: Vec<TaskStatus>,
}

/// A TLS certificate that a node presents.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct Certificate {
    /// The connections on which the node presents the certificate.
    pub purpose: CertificatePurpose,
    /// The time at which the certificate expires, in milliseconds since the Unix epoch.
    pub expires_at_ms: i64,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub enum CertificatePurpose {
    /// Connections to the SQS port and the admin port.
    Clients,
    /// Connections between nodes.
    Cluster,
}
