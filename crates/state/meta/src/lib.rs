//! The deterministic state machine of the metadata group (Raft group 0).
//!
//! The metadata includes the cluster's configuration and membership, the queues and their
//! attributes, and the changes that shards have yet to apply. [`Meta::apply`] applies the entries
//! of the group's log. Every node has a replica and serves lookups from it with the functions in
//! [`read`], which work on any [`View`](squorum_store::View).
//!
//! The state machine is pure and synchronous. Timestamps, IDs and random values are all supplied in
//! the log entry. Each module under [`command`] defines a command's type, its outcome and how it is
//! applied.
//!
//! A change that shards must apply is stored as a [`WorkItem`]. The controller on the leader
//! proposes the item to the shards and then reports completion with
//! [`WorkDone`](command::WorkDone). If the leader crashes between these two steps, the item is
//! simply proposed again.
//!
//! The [`plan`] module contains pure functions that make placement decisions.

mod apply;
pub mod backup;
mod calls;
mod cluster;
pub mod command;
mod error;
mod feature_level;
#[cfg(any(test, fuzzing))]
pub mod fuzzing;
mod keys;
mod machine;
mod membership;
mod placement;
pub mod plan;
mod policy;
mod queue_record;
pub mod read;
mod request_id;
mod restore_state;
mod rows;
mod work;

pub use calls::{ATTEMPT_RETENTION_MS, ATTEMPTS_MAX, CALL_RETENTION_MS, CALLS_MAX};
pub use cluster::{Cluster, ClusterId, ClusterSettings};
pub use command::Command;
pub use command::outcome::{MetaApplyResult, MetaRejection, Outcome, QueueChange};
pub use error::MetaError;
pub use feature_level::{FeatureLevel, FeatureLevelError};
pub use keys::key_range;
pub use machine::Meta;
pub use membership::{ClusterMembership, Member, MemberState, StopPermit};
pub use placement::{
    ACTIVE_MAX, GroupPlacement, InvalidReplicationFactor, MEMBERS_MAX, PARTITIONS_MAX, Placement,
    ReplicationFactor, SHARDS_MAX,
};
pub use queue_record::{QueueKey, QueueRecord};
pub use request_id::RequestId;
pub use restore_state::RestoreState;
pub use squorum_types::FEATURE_LEVEL;
pub use work::{WorkItem, WorkKind};
