//! The EventBridge Scheduler API, which sends messages to queues and topics at given times. It is a
//! REST API with JSON bodies.
//!
//! ```text
//! route        determines the action from the method and the path
//! operation    decodes a request and loads its group
//!    │
//! actions      calls `squorum-schedules` and formats the response
//! targets      authorizes a run as the schedule's role, and builds its message
//!    │
//! role         checks that a role may be passed to the service and assumed by it
//! definition   converts between a request or response and the stored definition
//! message      validates the message of a run, and builds dead letters
//! model        the constraints of the AWS service model
//! error        errors in AWS's format
//! ```

mod actions;
mod definition;
mod error;
mod message;
mod model;
mod operation;
mod role;
mod route;
mod targets;
#[cfg(test)]
mod tests;

pub(crate) use self::error::SchedulerError;
pub(crate) use self::operation::Operation;
pub(crate) use self::route::{Action, Route, has_path};
pub(crate) use self::targets::RoleTargets;
pub use self::targets::schedule_denial;

/// The service name in the credential scope of a SigV4 signature.
pub(crate) const SERVICE: &str = "scheduler";
