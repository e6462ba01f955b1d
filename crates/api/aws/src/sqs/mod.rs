//! The Amazon SQS API.
//!
//! ```text
//! request            determines the action and translates the Query protocol to JSON
//! declarations       the permission that each action requires
//! operation, target  decode a request and load its queue
//!    │
//! actions            one handler per action, which validates, calls the backend and responds
//!    │
//! validation, message_attributes     validation rules, free of side effects
//! error              errors returned to clients
//! generated          structures and names, generated from the AWS service model
//! ```

mod actions;
pub(crate) mod attempt;
mod authorize;
mod auto_create;
mod context;
mod controls;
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

use squorum_aws_protocol::query::Namespace;

pub(crate) use self::actions::placeholder_task_handle;
pub(crate) use self::auto_create::MissingQueue;
pub(crate) use self::error::ApiError;
pub(crate) use self::generated::{Action, SendMessageRequest};
pub(crate) use self::message_attributes::{Attribute, Value};
pub(crate) use self::operation::Operation;
pub(crate) use self::request::{action_of, from_query};
pub(crate) use self::validation::{
    OutgoingMessage, QueueAddress, has_only_valid_characters, is_identifier, parse_policy,
};

/// The service name in the credential scope of a SigV4 signature.
pub(crate) const SERVICE: &str = "sqs";
const NAMESPACE: Namespace = Namespace("http://queue.amazonaws.com/doc/2012-11-05/");
