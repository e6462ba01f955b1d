//! Integration tests that run complete nodes in one process. The nodes use real write-ahead logs,
//! in-memory state stores and loopback connections.
#![allow(clippy::unwrap_used)]

mod attribute_changes;
mod cluster;
mod dead_letters;
mod deliver_at;
mod every_node;
mod failover;
mod idle;
mod in_flight_limit;
mod membership;
mod metrics;
mod peek;
