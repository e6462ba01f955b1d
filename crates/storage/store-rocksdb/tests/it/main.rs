//! Integration tests for the RocksDB store. They cover the conformance suite, errors on opening,
//! body files and crash recovery.
#![allow(clippy::unwrap_used)]

mod bodies;
mod conformance;
mod failure;
mod kill;
mod memory;
mod open;
mod reclaim;
mod stubs;

use squorum_store_rocksdb::Options;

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

/// Returns options with the smallest possible memtables, so that flushes happen constantly.
fn small() -> Options {
    Options {
        memtable_bytes: 0,
        block_cache_bytes: 1 << 20,
        ..Options::default()
    }
}
