//! The runtime of a Squorum node.
//!
//! A [`Node`] hosts replicas of the Raft groups and acts as the [`Gateway`] for the clients that
//! connect to it. Requests flow through the modules as follows:
//!
//! ```text
//!  QueueService ──► operations
//!                     │ queue lookup          │ command                   ▲ receive permit
//!                     ▼                       ▼                           │
//!              proposals::meta          proposals::session          replicas::readiness
//!                     │                       │ batches                   ▲
//!                     ▼ work items            ▼                           │
//!                  workers    leader ◄── proposals::route                 │ partition status
//!                               │             ▼ if this node leads        │
//!    other nodes' gateways ──►  └───►  proposals::proposer ──► group ──► replicas::shard_state
//!                                                       entries   applied
//! ```
//!
//! The queue and metadata logic is implemented by the deterministic state machines in
//! `squorum_queue` and `squorum_meta`. This crate provides the I/O and timers around them.

mod administration;
pub mod backup;
mod ballast;
mod cluster_keys;
mod disk_admission;
mod disk_budget;
mod elections;
mod encryption;
mod error;
mod health;
mod metrics;
pub mod monitor;
mod node;
mod observe;
mod operations;
mod options;
mod proposals;
mod quotas;
mod records;
mod replica_reads;
mod replicas;
mod routing;
mod shards;
mod start;
mod testing;
mod traffic;
mod workers;

pub use squorum_cluster::{
    AvailabilityProbe, BootstrapError, ClusterHealth, ClusterStatus, Disk, DiskSpace,
    FileSystemDisk, Finding, FindingKind, GroupStatus, MembershipStatus, NodeState, NodeStatus,
    PlacementStatus, ReplicaStatus, Severity, Straggler, WaitingNode, status_during_startup,
};
pub use squorum_consensus::SnapshotCounts;
pub use squorum_meta::command::ChangeRecords;
pub use squorum_meta::plan::{Obstacle, RecoveryPlan};
pub use squorum_meta::{Placement, QueueKey, ReplicationFactor};
pub use squorum_proto::identity::EncryptionStart;
pub use squorum_queue::Discards;

pub use self::administration::{
    AdministrationError, ClusterKeyInfo, ExposureReport, KeyOverview, KmsKeyUse, MessageScan,
    NeededKmsKeys, NodeKeys, Secret, UpgradeError, certificate_finding,
};
pub use self::administration::{Assumptions, PlacementError, RebalanceForecast, RecoveryError};
pub use self::ballast::Ballast;
pub use self::encryption::KmsOptions;
pub use self::error::NodeError;
pub use self::health::Health;
pub use self::metrics::{AdmissionObservation, CommandCounts};
pub use self::monitor::{QueueMessages, QueueOverview, QueuesOverview};
pub use self::node::{Node, NodeParts, Removal};
pub use self::observe::{
    DeliveryCounts, EncryptionObservation, GroupObservation, LogObservation, MemberCounts,
    MessageTotals, NamedQueue, Observation, PlacementObservation, PushObservation, QueuesByName,
    ReplicaLag,
};
pub use self::operations::{Gateway, PartitionPlacement};
pub use self::operations::{
    GroupOverview, GroupPosition, GroupsOverview, MessageAddress, Selection, SelectionResults,
};
pub use self::options::{BootstrapKeys, CheckpointOptions, NodeOptions, RebalanceOptions};
pub use self::quotas::{QuotaObservation, QuotaOptions};
pub use self::records::{is_bootstrapped, requires_peer_tls};
pub use self::traffic::{Client, LastCall, QueueCounters, QueueCounts, QueueTraffic, RecentCalls};
