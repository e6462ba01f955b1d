//! Request and response types of the admin API, shared by the server and the command line.
//!
//! The doc comments on these types are also the source of the OpenAPI document and the admin API
//! reference. They describe the JSON representation, so they say "null" rather than `None`.

pub mod access;
pub mod backup;
pub mod causes;
pub mod functions;
pub mod groups;
pub mod history;
pub mod identity;
pub mod keys;
mod location;
pub mod message_actions;
pub mod messages;
mod nodes;
pub mod policy;
pub mod problems;
pub mod queues;
pub mod rebalance;
pub mod recovery;
pub mod restore;
pub mod schedules;
pub mod scrub;
pub mod session;
pub mod status;
pub mod topic_match;
pub mod topics;
mod upgrade;

use http::HeaderName;

pub use self::location::{PartitionLocation, QueueLocation};
pub use self::nodes::{
    NodeChange, NodeChanged, PrepareStop, StopAction, StopOutcome, StopPrepared, parse_node_id,
};
pub use self::upgrade::{UpgradeStep, Upgraded};

/// The service name in the credential scope of a signed admin request.
pub const SERVICE: &str = "squorum";

/// The header that carries the owner token.
pub const OWNER_HEADER: HeaderName = HeaderName::from_static("x-squorum-owner");
