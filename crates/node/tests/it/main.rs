//! Integration tests that run complete nodes in one process. The nodes use real write-ahead logs,
//! in-memory state stores and loopback connections.
#![allow(clippy::unwrap_used)]

mod cluster;
mod dead_letters;
mod deliver_at;
mod every_node;
mod failover;
mod flight;
mod membership;
mod observing;
mod old_versions;
mod peek;
mod silence;
