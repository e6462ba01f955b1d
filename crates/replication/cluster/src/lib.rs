//! The cluster as a node sees it: how it was founded, who is in it, who is there now.
//!
//! ```text
//!  founding ──► record (on disk) ──► starts: is it who it was? ──► groups start
//!     ▲ introductions     │ roster
//!     ▼                   ▼
//!   seeds              gossip ──► view: who is alive, how the replicas stand ──► status
//!                                   └──► balancer: who leads what
//! ```
//!
//! Nothing here is replicated: each node finds out by itself.

mod applicants;
mod balancer;
mod clocks;
mod disk;
mod error;
mod founding;
mod gossip;
mod members;
mod memory;
mod other_members;
mod record;
mod report;
mod roster;
mod seed_watch;
mod seeds;
mod shutdown;
mod stamper;
mod starts;
mod status;
mod stragglers;
#[cfg(test)]
mod testing;
mod view;

pub use self::applicants::Applicant;
pub use self::balancer::{Balancer, Leaderships, LedGroup};
pub use self::clocks::MembersClock;
pub use self::disk::{Disk, DiskSpace, FileSystemDisk};
pub use self::error::FoundingError;
pub use self::founding::{Founding, Introducer, Introduction};
pub use self::gossip::Gossip;
pub use self::members::Members;
pub use self::memory::remembered_record;
pub use self::other_members::OtherMembers;
pub use self::record::{ClusterRecord, Stage, read_record, write_record};
pub use self::report::{DigestAt, GroupReport, NodeReport, ReportSource, Reporter};
pub use self::roster::{RosterKeeper, RosterSender, RosterWatch};
pub use self::seed_watch::{Seed, SeedState, SeedWatch};
pub use self::seeds::Seeds;
pub use self::shutdown::stopped;
pub use self::stamper::{Stamp, Stamper};
pub use self::starts::{NotesKeeper, Refused, Starts};
pub use self::status::{
    ClusterStatus, FeatureLevels, Finding, GroupStatus, MembershipStatus, NodeState, NodeStatus,
    ReplicaStatus, Severity, StatusInput, Verdict, WaitingNode, cluster_status,
};
pub use self::stragglers::{Straggler, all_have_stored, straggler};
pub use self::view::{ClusterView, ObservedMember, SILENCE_MAX};
