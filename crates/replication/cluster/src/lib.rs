//! A node's local view of its cluster: bootstrap, membership, failure detection, clocks and status.
//!
//! ```text
//!  bootstrap ──► record (on disk) ──► incarnations: identity check ──► Raft groups start
//!     ▲ introductions     │ membership
//!     ▼                   ▼
//!   seeds              gossip ──► view: liveness and replica progress ──► status
//!                                   └──► assessment ──► balancer: leadership transfers
//! ```
//!
//! None of the state in this crate is replicated. Each node builds its own view by polling its
//! peers.

mod assessment;
mod balancer;
mod bootstrap;
mod clocks;
mod consistency;
mod disk;
mod error;
mod file_system;
mod fitness;
mod gossip;
mod histories;
mod incarnations;
mod joining_nodes;
mod local_row;
mod log_clock;
mod members;
mod membership;
mod other_members;
mod record;
mod report;
mod seed_watch;
mod seeds;
mod status;
mod stored_groups;
mod stragglers;
pub mod tasks;
#[cfg(test)]
mod testing;
mod view;

pub use self::assessment::FitnessMonitor;
pub use self::balancer::{Balancer, Leaderships, LedGroup};
pub use self::bootstrap::{Bootstrap, Introducer, Introduction};
pub use self::clocks::ClusterClock;
pub use self::consistency::{check_store_covers_log, load_verified_record};
pub use self::disk::{Disk, DiskSpace, FileSystemDisk};
pub use self::error::BootstrapError;
pub use self::file_system::{FileSystemDrawback, FileSystemType};
pub use self::fitness::{Cost, Fitness};
pub use self::gossip::Gossip;
pub use self::histories::Histories;
pub use self::incarnations::{Incarnations, NotesWriter};
pub use self::joining_nodes::JoiningNode;
pub use self::local_row::LocalRow;
pub use self::log_clock::{LogClock, Stamp};
pub use self::members::ClusterPeers;
pub use self::membership::{MembershipSender, MembershipUpdater, MembershipWatch};
pub use self::other_members::AvailabilityProbe;
pub use self::record::{ClusterRecord, Stage, read_record, write_record};
pub use self::report::{DigestAt, GroupReport, NodeReport, RejectedPeer, ReportSource, Reporter};
pub use self::seed_watch::{Seed, SeedState, SeedWatch};
pub use self::seeds::Seeds;
pub use self::status::{
    ClusterHealth, ClusterStatus, FeatureLevels, Finding, FindingKind, GroupCondition, GroupStatus,
    MembershipStatus, NodeNames, NodeState, NodeStatus, PlacementStatus, ReplicaStatus, Severity,
    Standing, StatusInput, WaitingNode, cluster_status, exceeded_round_trip,
    merge_damaged_messages, merge_drops, scrub_status, status_during_startup,
};
pub use self::stored_groups::StoredGroupsWriter;
pub use self::stragglers::{Straggler, all_have_stored, straggler};
pub use self::view::{ClusterView, Frontier, ObservedMember};
