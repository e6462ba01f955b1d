//! One file a route, or a few that belong together.

pub(crate) mod access;
pub(crate) mod keys;
pub(crate) mod messages;
pub(crate) mod metrics;
pub(crate) mod nodes;
pub(crate) mod policy;
pub(crate) mod queues;
mod request;
mod response;
pub(crate) mod status;
pub(crate) mod topics;
pub(crate) mod upgrade;
