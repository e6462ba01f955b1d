//! The SQS port, which serves the Amazon SQS, SNS, Lambda, EventBridge Scheduler, IAM and STS APIs.
//!
//! ```text
//! port                 reads a request and routes it to a service
//!    │
//! sqs, sns, scheduler  one folder per service, with its actions, permissions and errors
//!    │
//! shape                the types of the members of SQS requests and responses
//! ```
//!
//! The services that handle no messages are in `squorum-aws-control`, and the wire protocols are in
//! `squorum-aws-protocol`.
//!
//! Each service implements the `Operation` trait of `squorum-pipeline`, which authenticates,
//! authorizes and audits every request. The services access queues, topics and records through the
//! `Backend` trait of the same crate.

pub mod documents;
mod explain;
#[cfg(test)]
#[allow(
    dead_code,
    clippy::unwrap_used,
    reason = "shared with the integration tests"
)]
#[path = "../tests/it/fake.rs"]
mod fake;
#[cfg(any(test, fuzzing))]
pub mod fuzzing;
mod hex;
mod offload;
mod port;
mod protection;
mod resource_policy;
mod scheduler;
mod shape;
mod sns;
mod sqs;

pub use squorum_aws_control::lambda::MappingAuthorizer;
pub use squorum_aws_protocol::ResponseClass;

pub use self::explain::{ExplainError, ExplainedAction};
pub use self::hex::hex;
pub use self::port::{ActionCounts, AdminEndpoint, InternalClient, LIMITS, Server, ServerHandle};
pub use self::scheduler::schedule_denial;
pub use self::sns::{
    MatchError, TopicCounters, TopicCounts, authorize_redelivery, may_deliver, topic_policy,
};
