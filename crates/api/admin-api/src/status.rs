//! The response of `GET /status`. The types are defined in `squorum-cluster`, which computes them.

pub use squorum_cluster::{
    ClusterHealth, ClusterStatus, Finding, GroupStatus, MembershipStatus, NodeState, NodeStatus,
    ReplicaStatus, Severity, WaitingNode,
};
