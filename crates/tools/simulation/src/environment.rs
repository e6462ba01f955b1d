//! A simulated node's clock and random number generator.

use std::fmt;
use std::sync::Arc;
use std::sync::atomic::{AtomicI64, AtomicU64, Ordering};

use parking_lot::Mutex;
use squorum_types::{Clock, Entropy, Random, Timestamp};

/// The wall-clock time at which every simulation starts.
pub(crate) const EPOCH_MS: u64 = 1_700_000_000_000;

/// Returns the number of milliseconds since the simulation started, or 0 outside a simulation.
pub fn elapsed_ms() -> u64 {
    turmoil::sim_elapsed().map_or(0, |elapsed| elapsed.as_millis() as u64)
}

/// A simulated machine's clock. The wall-clock time that it reports is the simulated time plus an
/// adjustable offset. Clones share the same offset.
#[derive(Clone, Debug, Default)]
pub struct SimClock {
    offset_ms: Arc<AtomicI64>,
    later_ms: Arc<AtomicU64>,
}

impl SimClock {
    /// Makes the simulation start this much later than usual. Unlike an offset, this is not a fault.
    pub fn start_later(&self, later_ms: u64) {
        self.later_ms.store(later_ms, Ordering::Relaxed);
    }

    pub fn has_offset(&self) -> bool {
        self.offset_ms.load(Ordering::Relaxed) != 0
    }

    /// Sets the offset of the wall clock from the simulated time.
    pub fn set_offset_ms(&self, offset_ms: i64) {
        self.offset_ms.store(offset_ms, Ordering::Relaxed);
    }
}

impl Clock for SimClock {
    fn now(&self) -> Timestamp {
        let offset_ms = self.offset_ms.load(Ordering::Relaxed);
        let start_ms = EPOCH_MS + self.later_ms.load(Ordering::Relaxed);
        Timestamp((start_ms + elapsed_ms()).saturating_add_signed(offset_ms))
    }

    fn monotonic_ms(&self) -> u64 {
        elapsed_ms()
    }
}

/// A deterministic source of random bytes.
pub struct SimEntropy(Mutex<Random>);

impl SimEntropy {
    pub fn new(seed: u64) -> SimEntropy {
        SimEntropy(Mutex::new(Random::new(seed)))
    }
}

impl Entropy for SimEntropy {
    fn fill(&self, bytes: &mut [u8]) {
        let mut random = self.0.lock();
        for chunk in bytes.chunks_mut(8) {
            let word = random.next_u64().to_le_bytes();
            chunk.copy_from_slice(&word[..chunk.len()]);
        }
    }
}

impl fmt::Debug for SimEntropy {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("SimEntropy")
    }
}
