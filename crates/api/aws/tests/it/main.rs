//! Integration tests that send raw HTTP requests to the front end, backed by an in-memory service.

#![allow(clippy::unwrap_used)]
#![allow(
    clippy::too_many_lines,
    reason = "tests contain long tables of expected responses"
)]

mod access;
mod actions;
mod attempts;
mod client;
mod connections;
mod errors;
mod fake;
mod generated;
mod malformed;
mod messages;
mod metrics;
mod moves;
mod permissions;
mod query;
mod queue_attributes;
mod tags;
