//! Integration tests for groups with one or three voters, using real logs and in-memory stores.
#![allow(clippy::unwrap_used)]

mod campaign;
mod checkpoint;
mod cluster;
mod deletion;
mod elections;
mod fatal;
mod forced_restart;
mod forgotten_votes;
mod harness;
mod leadership_transfer;
mod lifecycle;
mod links;
mod partitions;
mod sleep;
mod snapshots;
mod suite;
