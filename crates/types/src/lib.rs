//! The types that every crate shares: ids, time, limits, queue attributes, the message envelope, receipt
//! handles, and the traits of [`service`], by which a front end that speaks AWS calls the node that keeps
//! queues.
//!
//! No IO here, no async runtime, no Raft. Clock and entropy are traits: two of the four seams
//! through which the system reaches the outside world.

pub mod accept;
mod attributes;
pub mod calendar;
mod caller;
mod clock;
mod entropy;
mod feature_level;
mod group_membership;
mod id;
pub mod limits;
mod log_clock;
pub mod measure;
mod message;
mod permission;
pub mod printable;
mod queue_name;
mod queue_tags;
mod random;
mod receipt_handle;
mod redrive;
pub mod service;

pub use attributes::{
    AttributeChanges, AttributeConflict, DeduplicationScope, FifoAttributes, FifoThroughputLimit,
    PolicyPrincipal, QueueAttributes,
};
pub use caller::{AccountId, Attempt, Caller, Region};
pub use clock::{Clock, Timestamp};
pub use entropy::Entropy;
pub use feature_level::{FEATURE_LEVEL, Feature};
pub use group_membership::GroupMembership;
pub use id::{GroupId, MessageId, NodeId, PartitionId, QueueId, ShardId};
pub use log_clock::{LOG_CLOCK_STEP_MS_MAX, log_clock_after};
pub use message::{DeduplicationHash, MessageEnvelope, tenant_of};
pub use permission::{Permission, PermissionError};
pub use queue_name::{QueueName, QueueNameError};
pub use queue_tags::QueueTags;
pub use random::Random;
pub use receipt_handle::{ReceiptHandle, ReceiptHandleError, ReceiptHandleKey};
pub use redrive::{QueueArn, RedriveAllowPolicy, RedriveError, RedrivePermission, RedrivePolicy};
