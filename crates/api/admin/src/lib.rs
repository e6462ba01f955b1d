//! The admin API server, used by the web console, the command line, scripts, load balancers and Prometheus.
//!
//! ```text
//! port       binds the admin port
//! handler    passes each request to the request pipeline
//! console    serves the files of the web console
//! router     matches a request to a route
//! operation  loads the route's resource and runs its handler
//!   │
//! routes     the route table, with each route's permission, handler and description
//!   │
//! diagnosis  explains the problems of queues and subscriptions
//! metrics    encodes metrics for Prometheus
//! reference  generates the OpenAPI document and the reference page, in a test
//! ```
//!
//! The request and response types are defined in `squorum-admin-api`.

mod authentication;
mod console;
mod diagnosis;
#[cfg(test)]
mod generated;
mod handler;
mod handover;
mod hosts;
mod metrics;
mod operation;
mod outcomes;
mod owner;
mod port;
mod quotas;
#[cfg(test)]
mod reference;
mod reply;
mod router;
mod routes;
mod running;
mod staleness;
mod state;
mod status;
mod subscription_watch;
mod topic_resource;
mod visible_queues;
mod visible_topics;

pub use self::authentication::AuthenticationSettings;
pub use self::metrics::LostLines;
pub use self::owner::OwnerToken;
pub use self::port::AdminPort;
pub use self::running::Running;
pub use self::state::{AdminState, DeclaredResources};
pub use self::subscription_watch::SubscriptionWatch;
