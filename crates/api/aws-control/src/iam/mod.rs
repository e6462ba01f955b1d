//! The Identity and Access Management (IAM) API, which manages users, roles, access keys and
//! policies.
//!
//! ```text
//! operation        declares permissions, decodes a request and loads its `subject`
//! run              dispatches an action to its handler
//!    │
//! users, roles, access_keys, …     handlers, one file per group of related actions
//!    │
//! entities         code shared by users and roles
//! context          reads records and updates them with compare-and-set
//!    │
//! error            errors returned to clients
//! generated        actions and their parameters, generated from the AWS service model
//! ```

mod access_keys;
mod attached_policies;
mod context;
pub(crate) mod documents;
mod entities;
mod entity_kind;
mod error;
pub(crate) mod formatting;
mod generated;
mod inline_policies;
mod managed_policies;
mod matched_statements;
mod operation;
mod paging;
mod policies;
mod policy_entities;
mod policy_versions;
mod records;
mod roles;
mod run;
mod simulated_keys;
mod simulation;
mod subject;
mod tags;
pub(crate) mod trust;
mod unsupported;
mod users;

use squorum_aws_protocol::query::Namespace;

pub(crate) use self::context::Context;
pub use self::error::IamError;
pub use self::generated::Action;
pub(crate) use self::operation::encode;
pub use self::operation::serve;
pub(crate) use self::run::parse;
pub(crate) use self::subject::Subject;
pub use self::trust::find_role;

/// The service name in the credential scope of a SigV4 signature.
pub const SERVICE: &str = "iam";
pub const NAMESPACE: Namespace = Namespace("https://iam.amazonaws.com/doc/2010-05-08/");
pub const VERSION: &str = "2010-05-08";
