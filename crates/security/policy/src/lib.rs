//! Who may do what: policies as AWS has them, and their evaluation.
//!
//! ```text
//! authorized   proof that somebody was allowed to do what is about to be done
//!    │
//! judge        a request and every policy that applies → a verdict
//!    │
//! policy       a document, parsed: statements, whom, what and where they are about
//!    │
//! condition    what else must be true: operators on keys
//!    │
//! pattern      texts with wildcards and variables
//!    │
//! values       dates, addresses, numbers, ARNs
//! json, error  documents as they are written, and what is wrong with them
//!
//! principal    who asks, and the policies that are attached to him
//! request      what he asks for, and the keys that conditions may name
//! budget       the limit on the work of an evaluation
//! verdict      allowed or not, by which policy, in AWS's words
//! ```
//!
//! Pure: no HTTP, no clock, no store. Times, addresses and tags come as [`Keys`].

mod action;
mod budget;
mod condition;
mod context;
mod decision;
mod error;
mod evaluate;
#[cfg(any(test, fuzzing))]
pub mod fuzzing;
mod json;
mod key;
mod pattern;
mod policy;
mod principal;
mod queue_permissions;
mod request;
mod values;

pub use self::budget::{Budget, OverBudget};
pub use self::decision::{PolicyDecision, PolicyType, Reason};
pub use self::error::PolicyError;
pub use self::evaluate::{evaluate, evaluate_within};
pub use self::policy::{Policy, PolicyKind};
pub use self::principal::{AttachedPolicy, Identity, Principal};
pub use self::queue_permissions::{QUEUE_PERMISSIONS, queue_permission};
pub use self::request::{KeyValue, Keys, Request};
