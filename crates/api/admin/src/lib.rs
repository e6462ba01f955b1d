//! The admin port: one API for the command line, programs, load balancers and Prometheus.
//!
//! ```text
//! port       binds the port
//! handler    passes each request to the pipeline
//! router     finds the route of a request
//! operation  loads a route's resource and runs its handler, for the pipeline
//!   │
//! routes     the table of routes with their permissions, and their handlers
//!   │
//! api        the JSON of requests and responses, which the command line also uses
//! metrics    the Prometheus text format
//! ```

mod handler;
mod metrics;
mod operation;
mod owner;
mod port;
mod reply;
mod router;
mod routes;
mod state;

pub use self::metrics::LostLines;
pub use self::owner::OwnerToken;
pub use self::port::AdminPort;
pub use self::state::{AdminState, Running};
