//! Functions, event source mappings and the rules for outgoing calls. The API front end, the node
//! and the `squorum-push` crate share these types. This crate performs no I/O.
//!
//! | Module | Purpose |
//! |---|---|
//! | `settings` | The functions and URL prefixes that the operator has configured |
//! | `endpoint` | Parses URLs and matches them against the allowed prefixes |
//! | `address` | Decides which IP addresses a subscription may call |
//! | `arn` | Parses and formats function and mapping ARNs |
//! | `records` | Stores mappings in the metadata group |
//! | `filter` | Evaluates the filter criteria of a mapping |
//! | `activity` | Counts the calls that a node makes |
//! | `service` | The operations that a node provides for outgoing calls |
//!
//! See [ADR 22](../../../../docs/internals/adr/0022-push-delivery.md) for the design.

mod activity;
pub mod address;
mod arn;
mod endpoint;
mod filter;
mod mask;
pub mod records;
mod service;
mod settings;

pub use self::activity::{Activity, CallMetrics, CallResult, JobActivity, Subject, has_problem};
pub use self::arn::{FunctionArn, MappingArn};
pub use self::endpoint::{AllowedPrefix, EndpointUrl, UrlError};
pub use self::filter::{EventFilter, InvalidPattern};
pub use self::mask::{MASK, mask_password, mask_query, mask_secrets, mask_urls, stored_url};
pub use self::service::{Assignment, EndpointError, PushHost, PushService};
pub use self::settings::{Format, FunctionSettings, PushSettings};

/// The service principal that receives the messages of a mapping.
pub const SERVICE_PRINCIPAL: &str = "lambda.amazonaws.com";
