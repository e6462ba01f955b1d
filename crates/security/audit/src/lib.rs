//! Implements the audit log, and rate-limits requests that have invalid signatures.
//!
//! ```text
//! log               AuditLog: accepts events without blocking
//!    │
//!    ├─ record      formats an event as one size-limited line of CloudTrail JSON
//!    │     │
//!    │     parameters   redacts secrets from requests and responses
//!    │     abridge      shortens an event that exceeds its size limit
//!    │     text         truncates and escapes strings supplied by clients
//!    │
//!    └─ queue → writer → write_buffer   passes lines to the thread that writes them
//!
//! failures          delays the responses to requests with invalid signatures
//! ```
//!
//! The `log` and `failures` modules are independent of each other.

mod abridge;
mod event;
mod failures;
mod log;
mod parameters;
mod queue;
mod record;
#[cfg(test)]
mod testing;
mod text;
mod user_identity;
mod write_buffer;
mod writer;

pub use self::event::{AuditedDecision, Detail, Event, EventError, Resource};
pub use self::failures::SignatureThrottle;
pub use self::log::{AuditLog, NodeLabel};
pub use self::parameters::HIDDEN;
pub use self::user_identity::UserIdentity;

/// The error recorded for a request whose connection closed before the response was sent.
pub const ABANDONED: EventError<'static> = EventError {
    code: "RequestAbandoned",
    message: "The connection ended before the response. The request may have had its effect.",
};
