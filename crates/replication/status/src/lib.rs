//! The cluster status that `GET /status` returns and `squorum status` displays.
//!
//! `squorum-cluster` computes the status. The types have their own crate so that the command line
//! can read them without depending on the consensus code.
//!
//! The doc comments on the types are also the source of the admin API reference. They describe the
//! JSON representation, so they say "null" rather than `None`.

mod catalog;
mod cluster;
mod finding;
#[cfg(test)]
mod reference;
mod scrub;
mod task;

pub use self::catalog::findings::{FindingKind, Severity};
pub use self::catalog::problems::{Problem, ProblemSeverity};
pub use self::cluster::{
    ClusterHealth, ClusterStatus, GroupCondition, GroupStatus, MembershipStatus, NodeState,
    NodeStatus, PlacementStatus, ReplicaStatus, Standing, WaitingNode,
};
pub use self::finding::Finding;
pub use self::scrub::ScrubStatus;
pub use self::task::{TaskState, TaskStatus};
