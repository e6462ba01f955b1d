//! Connections between nodes of one process, over loopback.
#![allow(clippy::unwrap_used)]

mod connections;
mod echo;
mod encryption;
mod handshakes;
mod starts;
mod strangers;
