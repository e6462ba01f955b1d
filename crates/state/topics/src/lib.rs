//! SNS topic types and logic shared by the API front end and the node. This crate performs no I/O.
//!
//! | Module | Purpose |
//! |---|---|
//! | `service` | The topic operations that a node provides to the front end |
//! | `notification` | Formats a published message for a queue's consumers |
//! | `delivery_queue` | Holds the notifications for a URL or a function until they are delivered |
//! | `delivery_policy` | Computes the retry schedule of a subscription |
//! | `signer` | Signs notifications |
//! | `filter` | Evaluates subscription filter policies |
//! | `json` | Reads the JSON in published messages |
//! | `records` | Stores topics and subscriptions in the metadata group |
//! | `arn` | Parses and formats topic and subscription ARNs |
//!
//! See [ADR 20](../../../../docs/internals/adr/0020-topics.md) for how a published message reaches
//! its subscribers.

mod arn;
mod delivery_policy;
pub mod delivery_queue;
mod filter;
pub mod json;
pub mod notification;
pub mod records;
mod service;
mod signer;

pub use self::arn::{SubscriptionArn, SubscriptionId, TopicArn};
pub use self::delivery_policy::{DeliveryPolicy, RetryPolicy};
pub use self::filter::{FilterError, FilterPolicy, Filterable};
pub use self::service::{Publication, Publish, Recipient, Topics};
pub use self::signer::{SignatureVersion, Signer, SigningError};

/// The service principal that sends a topic's messages. Queue policies are evaluated against it,
/// and consumers see it as the sender.
pub const SERVICE_PRINCIPAL: &str = "sns.amazonaws.com";
