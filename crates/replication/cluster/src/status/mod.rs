//! Computes the cluster status that `GET /status` returns and `squorum status` displays.
//!
//! The status is a pure function of the members' latest reports, as seen by one node.
//! [`FindingKind`] lists the findings, and the other modules here detect them by subject.

mod build;
mod damage;
mod drops;
mod file_systems;
mod findings;
mod history_conflict;
mod impairment;
mod names;
mod placement;
mod placement_findings;
#[cfg(test)]
mod placement_tests;
mod push;
mod schedules;
#[cfg(test)]
mod tests;
mod topology;
mod unreachable;
mod upgrade;

pub use squorum_status::{
    ClusterHealth, ClusterStatus, Finding, FindingKind, GroupCondition, GroupStatus,
    MembershipStatus, NodeState, NodeStatus, PlacementStatus, ReplicaStatus, Severity, Standing,
    WaitingNode,
};

pub(crate) use self::build::is_stable;
pub use self::build::{StatusInput, cluster_status};
pub use self::damage::{merge_damaged_messages, scrub_status};
pub use self::drops::merge_drops;
pub use self::history_conflict::status_during_startup;
pub use self::impairment::exceeded_round_trip;
pub use self::names::NodeNames;
pub(crate) use self::placement::placement_status;
pub use self::upgrade::FeatureLevels;
