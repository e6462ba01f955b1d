//! The door: who makes a request, and whether he may. Every request of every port passes it.
//!
//! ```text
//! gate            finds out who makes a request, and judges what he asks for
//! delivery        whether a queue takes a topic's messages
//!    │
//! requester       who he is, as far as that was verified
//! keys            what conditions of policies may ask of his request
//! queue_policies  policies of queues, parsed
//! observed        who would be refused if the cluster were closed
//! error           refusals in AWS's words
//! ```

mod delivery;
mod error;
mod gate;
mod keys;
mod observed;
mod queue_policies;
mod requester;

pub use self::error::{AccessError, Denial};
pub use self::gate::{Demand, Gate, Knock};
pub use self::keys::iso_8601;
pub(crate) use self::keys::{RequestKeys, RequestTags};
pub use self::requester::Requester;
