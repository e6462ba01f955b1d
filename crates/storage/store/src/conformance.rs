//! A conformance test suite for [`Store`] implementations.
//!
//! Both the in-memory store and the RocksDB store run this suite, so that simulation results
//! obtained with the former also apply to the latter. The suite panics at the first violation.
//!
//! It compares the store with a plain map and checks that:
//!
//! - Reads and scans of the store, overlays and snapshots return the expected rows.
//! - Snapshots never change.
//! - Batches are atomic, both for readers and across crashes.
//! - A crash leaves a prefix of the batches, including everything that was flushed.
//! - Range replacements are atomic.

mod directed;
mod model;

use std::path::Path;

pub use self::directed::{batches_are_atomic, replace_range_is_all_or_nothing};
pub use self::model::matches_the_model;
use crate::Store;

/// A store under test that can be crashed and reopened.
pub trait Subject {
    type Store: Store;

    fn store(&self) -> &Self::Store;

    /// Returns a scratch directory for [`Store::replace_range`].
    fn scratch(&self) -> &Path;

    /// Simulates a process crash and reopens the store. The suite drops all of its own handles,
    /// cursors and snapshots before calling this.
    fn crash(&mut self, seed: u64);
}

/// Runs the whole suite. `make` must return a new, empty store each time it is called.
///
/// `steps` is the length of the randomized test. On the in-memory store, 2,000 steps take about one
/// second.
pub fn test_all<S: Subject>(mut make: impl FnMut() -> S, seed: u64, steps: usize) {
    matches_the_model(make(), seed, steps);
    batches_are_atomic(&make(), 20 * steps);
    replace_range_is_all_or_nothing(make());
}
