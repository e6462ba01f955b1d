//! The request pipeline. Requests for all ports and services go through the same steps:
//!
//! | Step | Performed by |
//! |---|---|
//! | read | the port, with the limits of `squorum-http` |
//! | authenticate | [`Pipeline::serve`], or [`Call::run`] for a token in the parameters |
//! | route | [`Port::route`], which selects an [`Operation`] and passes it to [`Call::run`] |
//! | load the resource | [`Operation::decode`] and [`Operation::load`] |
//! | authorize | [`Call::run`], with the permission that the operation's [`Action`] declares |
//! | execute | [`Operation::execute`], which can only be called with an authorized target |
//! | encode | [`Operation::encode`] |
//! | audit | [`Call::run`], from the decoded input and the authorized resources |
//!
//! A service implements [`Operation`]. It describes its resources, but it never evaluates a policy
//! and never writes to the audit log. See [ADR 21].
//!
//! [ADR 21]: ../../../../docs/internals/adr/0021-one-request-pipeline.md

mod action;
mod audit;
mod authenticate;
mod authorize;
mod backend;
mod background;
mod browser;
mod call;
mod caller;
mod condition_keys;
mod error;
mod explain;
mod metrics;
mod operation;
mod pipeline;
mod port;
mod queue;
mod rate_limit;
mod requester;
mod required;
mod resource;
mod turns;
mod web_identity;

pub use self::action::{Action, Category, Permission, Signature};
pub use self::authenticate::Authentication;
pub use self::backend::Backend;
pub use self::background::Background;
pub use self::browser::{AllowedHosts, may_hide_browser};
pub use self::call::{Call, Served};
pub use self::caller::unverified_caller;
pub use self::condition_keys::ConditionKeys;
pub use self::error::{AccessError, Denial};
pub use self::explain::{Explanation, Simulation};
pub use self::metrics::RejectionCounts;
pub use self::operation::Operation;
pub use self::pipeline::{Options, Pipeline};
pub use self::port::{Outcome, Port, Request};
pub use self::requester::Requester;
pub use self::required::AuthenticationRequired;
pub use self::resource::{AccessRequest, Requirement, Resource, Tags};
pub use self::turns::Turns;
