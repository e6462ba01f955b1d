//! The Amazon SNS API, which provides topics that fan out messages to queues, URLs and functions.
//!
//! ```text
//! declarations the permission that each action requires
//! operation    decodes a request and loads its `target`
//!    │
//! actions      handlers, one file per group of related actions
//! scheduled    builds the message for the run of a schedule
//!    │
//! delivery     selects the queues that receive a message
//! filtering    applies filter policies
//! matching     tests a message against the filter policies
//! catalog      caches topics with their parsed policies and filters
//! signing      signs notifications with the cluster's key
//! metrics      counts deliveries
//!    │
//! validation   validation rules, free of side effects
//! error, xml   errors and responses in AWS's format
//! generated    actions and their parameters, generated from the AWS service model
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
mod matching;
mod metrics;
mod operation;
mod scheduled;
mod signing;
mod target;
mod topic;
pub(crate) mod validation;
mod xml;

use self::catalog::Catalog;
pub(crate) use self::certificate::GetCertificate;
use self::context::Context;
pub(crate) use self::declarations::is_link;
pub(crate) use self::delivery::Publisher;
pub use self::delivery::{authorize_redelivery, may_deliver};
pub(crate) use self::error::SnsError;
use self::filtering::Filtering;
pub(crate) use self::generated::Action;
pub use self::matching::MatchError;
use self::metrics::TopicMetrics;
pub use self::metrics::{TopicCounters, TopicCounts};
pub(crate) use self::operation::{Operation, unknown_action};
pub(crate) use self::scheduled::ScheduledPublish;
use self::signing::Signing;
pub use self::topic::topic_policy;

/// The service name in the credential scope of a SigV4 signature.
pub(crate) const SERVICE: &str = "sns";
pub(crate) const VERSION: &str = "2010-03-31";

/// SNS state that is shared by all requests on a node.
#[derive(Debug, Default)]
pub(crate) struct Sns {
    catalog: Catalog,
    filtering: Filtering,
    signing: Signing,
    pub(crate) metrics: TopicMetrics,
}
