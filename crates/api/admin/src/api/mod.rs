//! The requests and answers of the admin port, as types that are written as JSON: for its routes and
//! for the command line alike.

pub mod access;
pub mod keys;
mod location;
pub mod messages;
mod nodes;
pub mod policy;
pub mod queues;
pub mod topics;
mod upgrade;

pub use self::location::{PartitionLocation, QueueLocation};
pub use self::nodes::{NodeChange, NodeChanged, node_id};
pub use self::upgrade::{UpgradeStep, Upgraded};
