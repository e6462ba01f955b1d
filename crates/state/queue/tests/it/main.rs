//! Model-based tests of the shard state machine, and golden tests of its persisted formats.
#![allow(clippy::unwrap_used)]

mod acknowledgements;
mod bounds;
mod campaign;
mod clocks;
mod confirmations;
mod controls;
mod deduplication;
mod defer;
mod drain;
mod fair;
mod feature_level;
mod generator;
mod golden;
mod history;
mod leases;
mod model;
mod names;
mod outcome;
mod overtaking;
mod peek;
mod publish;
mod recovery;
mod replica;
mod run;
mod scenario;
mod selected;
mod shrink;
mod transfers;

/// Returns `long` if `SQUORUM_LONG` is set, and `short` otherwise.
fn size(short: usize, long: usize) -> usize {
    if std::env::var_os("SQUORUM_LONG").is_some() {
        long
    } else {
        short
    }
}

/// Returns the seed given in `SQUORUM_SEED`, if any.
fn seed() -> Option<u64> {
    std::env::var("SQUORUM_SEED")
        .ok()
        .and_then(|seed| seed.parse().ok())
}
