//! The path of a request through a Squorum node.
//!
//! A node has replicas of the Raft groups and acts as the [`Gateway`] for the clients that
//! connect to it. Requests flow through the modules as follows:
//!
//! ```text
//!  QueueService ──► operations
//!                     │ queue lookup          │ command                   ▲ receive permit
//!                     ▼                       ▼                           │
//!              proposals::meta          shards::session             replicas::readiness
//!                     │                       │ batches                   ▲
//!                     ▼ work items            ▼                           │
//!                  workers    leader ◄── shards::route                    │ partition status
//!                               │             ▼ if this node leads        │
//!    other nodes' gateways ──►  └───►  proposals::proposer ──► group ──► replicas::shard_state
//!                                                       entries   applied
//! ```
//!
//! The queue and metadata logic is implemented by the deterministic state machines in
//! `squorum_queue` and `squorum_meta`. This crate provides the I/O and timers around them.
//!
//! `squorum_host` starts these parts and maintains them, and `squorum_management` has the code for
//! operators. Those crates are compiled without optimization. A future is compiled in the crate that
//! polls it, so the long-running futures of this crate are returned in boxes.

#![allow(
    missing_debug_implementations,
    reason = "the components are public only for the crates above, and several hold keys"
)]

pub mod carriers;
pub mod cluster_keys;
pub mod damage;
pub mod disk_admission;
pub mod disk_budget;
mod elections;
pub mod encryption;
mod entropy;
pub mod error;
pub mod metrics;
pub mod operations;
pub mod options;
pub mod proposals;
pub mod quotas;
pub mod records;
pub mod repair;
pub mod replicas;
pub mod requests;
pub mod restore_fence;
pub mod routing;
pub mod shards;
mod subsystems;
#[doc(hidden)]
pub mod testing;
pub mod traffic;

pub use squorum_cluster::{
    AvailabilityProbe, BootstrapError, ClusterHealth, ClusterStatus, Disk, DiskSpace,
    FileSystemDisk, Finding, FindingKind, Fitness, GroupStatus, LocalRow, MembershipStatus,
    NodeState, NodeStatus, PlacementStatus, ReplicaStatus, Severity, Standing, Straggler,
    WaitingNode, check_store_covers_log, read_record, scrub_status, status_during_startup,
};
pub use squorum_consensus::SnapshotCounts;
pub use squorum_meta::command::ChangeRecords;
pub use squorum_meta::plan::{Obstacle, RecoveryPlan};
pub use squorum_meta::{Placement, QueueKey, ReplicationFactor};
pub use squorum_proto::identity::EncryptionStart;
pub use squorum_queue::Discards;

pub use self::encryption::KmsOptions;
pub use self::entropy::SystemEntropy;
pub use self::error::{Departure, NodeError};
pub use self::metrics::{AdmissionObservation, CommandCounts};
pub use self::operations::{Gateway, Management};
pub use self::options::{BootstrapKeys, CheckpointOptions, NodeOptions, RebalanceOptions};
pub use self::quotas::{QuotaObservation, QuotaOptions};
pub use self::records::{has_root_keys, is_bootstrapped, requires_peer_tls};
pub use self::restore_fence::RestoreFence;
pub use self::subsystems::{Groups, Subsystems};
pub use self::traffic::{Client, LastCall, QueueCounters, QueueCounts, QueueTraffic, RecentCalls};
