//! A command that waits for its outcome on the gateway, and the sequence number that identifies it.

pub(crate) mod numbers;
pub(crate) mod outcome;
pub(crate) mod request;
pub(crate) mod settlement;

pub use self::outcome::{CommandResult, OperationError, unexpected};
pub(crate) use self::request::Reply;
