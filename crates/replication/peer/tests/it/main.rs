//! Integration tests that connect nodes within one process over the loopback interface.
#![allow(clippy::unwrap_used)]

mod connections;
mod echo;
mod handshakes;
mod incarnations;
mod non_members;
mod tls;
