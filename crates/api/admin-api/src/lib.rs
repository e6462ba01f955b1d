//! The requests and answers of the admin port, as types that are written as JSON: for its routes and
//! for the command line alike.

pub mod access;
pub mod keys;
mod location;
pub mod messages;
mod nodes;
pub mod policy;
pub mod queues;
pub mod status;
pub mod topics;
mod upgrade;

use http::HeaderName;

pub use self::location::{PartitionLocation, QueueLocation};
pub use self::nodes::{NodeChange, NodeChanged, node_id};
pub use self::upgrade::{UpgradeStep, Upgraded};

/// The service in the scope of signatures for this port.
pub const SERVICE: &str = "squorum";

/// The header that bears the token.
pub const OWNER_HEADER: HeaderName = HeaderName::from_static("x-squorum-owner");
