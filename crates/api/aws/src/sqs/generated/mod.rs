//! Code that `codegen/generate.py` generates from the SQS service model.
//!
//! This includes the request and response structures of all actions, their Query protocol layouts,
//! the action and attribute names, and the error table. Every action in the model is generated, so
//! supporting a new action only requires a handler.

#![allow(
    dead_code,
    reason = "the model has errors and members that this crate does not use"
)]

mod error_shape;
mod layouts;
mod names;
mod shapes;

pub(crate) use self::error_shape::ErrorShape;
pub(crate) use self::names::{Action, MessageSystemAttributeName, QueueAttributeName};
pub(crate) use shapes::*;
