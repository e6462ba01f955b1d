//! What operators learn of those who call: who did what, and whose signatures fail.
//!
//! ```text
//! log            AuditLog: takes events, never waits
//!    │
//!    ├─ record   an event → one line of JSON in CloudTrail's words, of bounded length
//!    │     │
//!    │     parameters   what clients sent and got, without its secrets
//!    │     text         what users wrote, cut and escaped so that an event is one line
//!    │
//!    └─ queue → writer → unwritten   lines that wait, the thread that writes them, what is left to write
//!
//! failures       how long a client waits to hear that its signature is wrong
//! ```
//!
//! The two know nothing of each other.

mod event;
mod failures;
mod log;
mod parameters;
mod queue;
mod record;
#[cfg(test)]
mod testing;
mod text;
mod unwritten;
mod user_identity;
mod writer;

pub use self::event::{AuditedDecision, Event, EventError, Resource};
pub use self::failures::Failures;
pub use self::log::{AuditLog, NodeLabel};
pub use self::parameters::HIDDEN;
pub use self::user_identity::UserIdentity;

/// The error of a request that got no response.
pub const ABANDONED: EventError<'static> = EventError {
    code: "RequestAbandoned",
    message: "The connection ended before the response. The request may have had its effect.",
};
