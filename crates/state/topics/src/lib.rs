//! Topics: what front end and node both know of them. No IO.
//!
//! ```text
//! service        what the front end asks of a node
//! notification   what a queue's consumers see of a publication
//! signer         signatures of notifications
//! filter         which messages a subscription takes
//! json           the JSON of published messages
//! records        topics and subscriptions among the records of meta
//! arn            their names
//! ```
//!
//! The way of a publication: [ADR 20](../../../../docs/internals/adr/0020-topics.md).

mod arn;
mod filter;
pub mod json;
pub mod notification;
pub mod records;
mod service;
mod signer;

pub use self::arn::{SubscriptionArn, SubscriptionId, TopicArn};
pub use self::filter::{FilterError, FilterPolicy, Filterable};
pub use self::service::{Publication, Publish, Recipient, Topics};
pub use self::signer::{SignatureVersion, Signer, SigningError};

/// Who sends a topic's messages, to policies of queues and to receivers.
pub const SERVICE_PRINCIPAL: &str = "sns.amazonaws.com";
