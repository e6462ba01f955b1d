//! Integration tests for the metadata state machine, including model-based tests and golden tests
//! of its formats.
#![allow(clippy::unwrap_used)]

mod attempts;
mod calls;
mod campaign;
mod directed;
mod generator;
mod golden;
mod member_changes;
mod member_names;
mod members;
mod model;
mod permissions_and_tags;
mod placement;
mod policies;
mod recovery;
mod replica;
mod support;

/// Returns `long` if `SQUORUM_LONG` is set, and `short` otherwise.
fn size(short: usize, long: usize) -> usize {
    if std::env::var_os("SQUORUM_LONG").is_some() {
        long
    } else {
        short
    }
}

/// Returns the seed in `SQUORUM_SEED`, if it is set.
fn seed() -> Option<u64> {
    std::env::var("SQUORUM_SEED")
        .ok()
        .and_then(|seed| seed.parse().ok())
}
