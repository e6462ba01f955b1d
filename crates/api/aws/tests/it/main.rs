//! The front end from outside: raw HTTP against a small service in memory.

#![allow(clippy::unwrap_used)]
#![allow(clippy::too_many_lines, reason = "tables of what is answered")]

mod access;
mod actions;
mod attempts;
mod by_hand;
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
