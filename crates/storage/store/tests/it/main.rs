//! Runs the conformance suite on the in-memory store, and checks that it fails on deliberately
//! flawed stores.
#![allow(clippy::unwrap_used)]

mod buffered;
mod flawed;
mod memory;
mod overlay;

/// Returns `long` if `SQUORUM_LONG` is set, and `short` otherwise.
fn size(short: usize, long: usize) -> usize {
    if std::env::var_os("SQUORUM_LONG").is_some() {
        long
    } else {
        short
    }
}

/// Returns the random seed from `SQUORUM_SEED`, or 1 by default.
fn seed() -> u64 {
    std::env::var("SQUORUM_SEED")
        .ok()
        .and_then(|seed| seed.parse().ok())
        .unwrap_or(1)
}
