//! Types shared by all crates: IDs, timestamps, limits, queue attributes, message envelopes and
//! receipt handles. The [`service`] module defines the traits through which the AWS front end calls
//! the node.
//!
//! This crate performs no I/O and does not depend on an async runtime or on Raft. It defines the
//! [`Clock`] and [`Entropy`] traits, through which the rest of Squorum reads the time and obtains
//! random numbers.

pub mod accept;
mod attributes;
pub mod calendar;
mod caller;
pub mod cause;
mod claimant;
mod clock;
pub mod controls;
pub mod duration;
mod entropy;
mod feature_level;
mod group_membership;
mod id;
mod interrupt;
pub mod lease_handle;
pub mod limits;
mod log_clock;
pub mod measure;
mod message;
pub mod message_attributes;
pub mod names;
pub mod parse_cost;
mod permission;
pub mod printable;
mod queue_name;
mod queue_tags;
mod random;
mod receipt_handle;
mod redrive;
mod restore;
pub mod service;
mod time_limits;

pub use attributes::{
    AttributeChanges, AttributeConflict, DeduplicationScope, FifoAttributes, FifoThroughputLimit,
    PolicyPrincipal, QueueAttributes,
};
pub use caller::{AccountId, Attempt, Caller, Region};
pub use claimant::Claimant;
pub use clock::{Clock, Timestamp};
pub use entropy::Entropy;
pub use feature_level::{FEATURE_LEVEL, FEATURE_LEVEL_MIN, Feature};
pub use group_membership::GroupMembership;
pub use id::{GroupId, MessageId, NodeId, Partition, PartitionId, QueueId, ShardId};
pub use interrupt::Interrupt;
pub use log_clock::{LOG_CLOCK_STEP_MS_MAX, log_clock_after};
pub use message::{DeduplicationHash, MessageEnvelope, tenant_of};
pub use permission::{Permission, PermissionError};
pub use queue_name::{QueueName, QueueNameError};
pub use queue_tags::QueueTags;
pub use random::Random;
pub use receipt_handle::{ReceiptHandle, ReceiptHandleError, ReceiptHandleKey};
pub use redrive::{QueueArn, RedriveAllowPolicy, RedriveError, RedrivePermission, RedrivePolicy};
pub use restore::{restore_of_version, restored_version};
pub use time_limits::TimeLimits;
