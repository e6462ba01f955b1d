//! Integration tests that connect nodes within one process over the loopback interface.
#![allow(clippy::unwrap_used)]

mod connections;
mod echo;
mod encryption;
mod handshakes;
mod starts;
mod strangers;
