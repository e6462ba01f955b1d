//! Amazon SNS: topics that fan out to queues.
//!
//! ```text
//! declarations the permission that each action needs
//! operation    decodes a request and loads its `target`, for the pipeline
//!    │
//! actions      one file for the actions on one subject
//!    │
//! delivery     which queues get a message
//! filtering    applies filter policies
//! catalog      topics with their policies and filters, parsed
//! signing      the cluster's key
//! metrics      counts deliveries
//!    │
//! validation   the rules, without effects
//! error, xml   responses, in AWS's words and form
//! generated    members of requests, made from AWS's model
//! ```

mod actions;
mod catalog;
mod certificate;
mod context;
mod declarations;
mod delivery;
mod error;
mod filtering;
mod generated;
mod metrics;
mod operation;
mod signing;
mod target;
mod topic;
mod validation;
mod xml;

use self::catalog::Catalog;
pub(crate) use self::certificate::GetCertificate;
use self::context::Context;
pub(crate) use self::declarations::is_link;
pub use self::delivery::may_deliver;
use self::filtering::Filtering;
pub(crate) use self::generated::Action;
use self::metrics::TopicMetrics;
pub use self::metrics::{TopicCounters, TopicCounts};
pub(crate) use self::operation::{Operation, unknown_action};
use self::signing::Signing;

/// The service in the scope of a signature.
pub(crate) const SERVICE: &str = "sns";
pub(crate) const VERSION: &str = "2010-03-31";

/// The state that a node keeps between requests.
#[derive(Debug, Default)]
pub(crate) struct Sns {
    catalog: Catalog,
    filtering: Filtering,
    signing: Signing,
    pub(crate) metrics: TopicMetrics,
}
