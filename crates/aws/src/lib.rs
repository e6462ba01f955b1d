//! The front end: speaks Amazon SQS to clients, AWS JSON 1.0 and the Query protocol, and
//! [`QueueService`] to whatever keeps the queues.
//!
//! ```text
//! server       the SQS port: sockets are `squorum_http`'s business
//!    │
//! front_end    one request in, one response out: caller, service, action, errors
//!    │
//! access       the door: who makes the request, and whether he may
//!    │
//! sqs          its actions, rules, errors
//! sns          the same for topics
//! iam_call     the same for iam and sts, which have one way in
//!    │
//! protocol     how requests, responses and errors go over the wire, whatever service is asked
//! shape        values as requests have them
//! ```
//!
//! [`QueueService`]: squorum_types::service::QueueService

mod access;
mod asked;
mod audited;
mod backend;
#[cfg(test)]
mod cost;
mod credential;
mod date_header;
mod front_end;
#[cfg(any(test, fuzzing))]
pub mod fuzzing;
mod hex;
mod iam;
mod iam_call;
mod iam_request;
mod named_principals;
mod protocol;
mod request_figures;
mod resource_policy;
mod server;
mod shape;
mod sns;
mod sqs;
mod sts;

pub use self::access::{AccessError, Demand, Denial, Gate, Knock, Requester, iso_8601};
pub use self::backend::Backend;
pub use self::hex::hex;
pub use self::protocol::ResponseClass;
pub use self::request_figures::ActionCounts;
pub use self::server::{LIMITS, Server, ServerHandle};
pub use self::sns::{TopicCounters, TopicCounts};
pub use self::sqs::{
    Attribute, CodecError, Value, queue_permission, queue_permissions, stored_attributes,
};
