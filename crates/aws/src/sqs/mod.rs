//! Amazon SQS.
//!
//! ```text
//! request            which action a request asks for, with its structure in JSON
//!    │
//! actions            one file per action: checks, the call of the service, the structure of the response
//!    │
//! validation, message_attributes     the rules, without effects
//! error              every error that a client can get, in AWS's words
//! generated          structures and names, made from AWS's model
//! ```

pub(crate) mod actions;
pub(crate) mod attempt;
mod authorize;
mod context;
mod error;
mod generated;
pub(crate) mod message_attributes;
mod permission;
pub(crate) mod queue_policy;
mod request;
mod validation;

pub(crate) use self::context::Context;
pub(crate) use self::error::ApiError;
pub(crate) use self::generated::Action;
pub use self::message_attributes::{Attribute, CodecError, Value, stored_attributes};
pub use self::permission::{queue_permission, queue_permissions};
pub(crate) use self::request::{action_of, of_query};
pub(crate) use self::validation::{has_only_valid_characters, is_identifier};
use crate::protocol::query::Namespace;

pub(crate) const NAMESPACE: Namespace = Namespace("http://queue.amazonaws.com/doc/2012-11-05/");
