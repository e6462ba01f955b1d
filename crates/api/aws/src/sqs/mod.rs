//! Amazon SQS.
//!
//! ```text
//! request            determines the action, and translates the Query protocol to JSON
//! declarations       the permission that each action needs
//! operation, target  decode a request and load its queue, for the pipeline
//!    │
//! actions            one file per action: validation, the call to the backend, the response
//!    │
//! validation, message_attributes     the rules, without effects
//! error              every error that a client can get, in AWS's words
//! generated          structures and names, made from AWS's model
//! ```

mod actions;
pub(crate) mod attempt;
mod authorize;
mod context;
mod declarations;
mod error;
mod generated;
pub(crate) mod message_attributes;
mod operation;
#[cfg(test)]
mod query_tests;
mod queue_policy;
mod request;
mod target;
mod validation;

pub(crate) use self::actions::task_handle_of;
pub(crate) use self::error::ApiError;
pub(crate) use self::generated::Action;
pub use self::message_attributes::{Attribute, CodecError, Value, stored_attributes};
pub(crate) use self::operation::Operation;
pub(crate) use self::request::{action_of, of_query};
pub(crate) use self::validation::{has_only_valid_characters, is_identifier};
use crate::protocol::query::Namespace;

/// The service in the scope of a signature.
pub(crate) const SERVICE: &str = "sqs";
const NAMESPACE: Namespace = Namespace("http://queue.amazonaws.com/doc/2012-11-05/");
