//! Identity and Access Management: users, roles, their access keys and policies.
//!
//! ```text
//! run              an action and its request → its result
//!    │
//! users, roles, access_keys, …     a file for the actions that belong together
//!    │
//! entities         what users and roles have in common
//! context          reads records, changes them by compare and set
//!    │
//! permissions      the rights that a call needs, asked for before it runs
//! error            every error that a client can get, in AWS's words
//! generated        actions and their members, made from AWS's model
//! ```

mod absent;
mod access_keys;
mod action_keys;
mod attached_policies;
pub(crate) mod context;
pub(crate) mod documents;
mod entities;
mod error;
mod generated;
mod holder;
mod inline_policies;
mod managed_policies;
mod matched_statements;
mod paging;
mod permission;
mod permissions;
mod policies;
mod policy_users;
mod policy_versions;
mod records;
mod roles;
mod run;
pub(crate) mod shown;
mod simulated_keys;
mod simulation;
mod tags;
pub(crate) mod trust;
mod users;

pub(crate) use self::action_keys::{ActionKeys, Both};
pub(crate) use self::context::{Context, IamCaller};
pub(crate) use self::error::IamError;
pub(crate) use self::generated::Action;
pub(crate) use self::holder::Holder;
pub(crate) use self::permission::Permission;
pub(crate) use self::permissions::needed;
pub(crate) use self::run::{parse, run};
use crate::protocol::query::Namespace;

pub(crate) const NAMESPACE: Namespace = Namespace("https://iam.amazonaws.com/doc/2010-05-08/");
pub(crate) const VERSION: &str = "2010-05-08";
