//! The HTTP layer of the SQS port.
//!
//! ```text
//! server      reads the body and writes the response (`squorum-http` handles the sockets)
//!    │
//! front_end   passes the request to the pipeline
//! route       determines the service and the action
//! health      answers `GET /health`
//! metrics     counts requests by action
//!
//! internal    passes the node's own requests to the pipeline
//! ```

mod date_header;
mod front_end;
mod health;
#[cfg(test)]
mod iam_tests;
mod internal;
mod metrics;
mod other_services;
#[cfg(test)]
mod retry_tests;
mod route;
mod server;

#[cfg(any(test, fuzzing))]
pub(crate) use self::front_end::FrontEnd;
pub use self::internal::InternalClient;
pub use self::metrics::ActionCounts;
pub use self::server::{AdminEndpoint, LIMITS, Server, ServerHandle};
