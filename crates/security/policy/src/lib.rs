//! Parsing and evaluation of AWS IAM policies.
//!
//! ```text
//! evaluate     evaluates a request against all applicable policies
//!    │
//! policy       parsed policies: statements with their principals, actions and resources
//!    │
//! condition    condition operators
//!    │
//! pattern      strings with wildcards and policy variables
//!    │
//! values       dates, IP addresses, numbers and ARNs
//! json, error  raw policy documents and validation errors
//!
//! principal    the caller and its attached policies
//! request      the requested action and resource
//! context      the parts of a request that statements can test: its caller and condition keys
//! budget       the limit on the cost of an evaluation
//! decision     the result of an evaluation and its access denied message
//! ```
//!
//! This crate performs no I/O and does not read the clock. Times, addresses and tags are passed in
//! through [`Keys`].

mod action;
mod budget;
mod caller;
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
mod web_user;

pub use self::budget::{Budget, OverBudget};
pub use self::caller::Identity;
pub use self::decision::{PolicyDecision, PolicyType, Reason};
pub use self::error::PolicyError;
pub use self::evaluate::{allows_somewhere, evaluate, evaluate_within};
pub use self::key::{KeyValue, Keys};
pub use self::policy::{Policy, PolicyKind};
pub use self::principal::{AttachedPolicy, Principal};
pub use self::queue_permissions::{QUEUE_PERMISSIONS, queue_permission};
pub use self::request::Request;
pub use self::web_user::{Claims, WebUser};
