//! Counts how often a port has enforced its limits.

use squorum_types::measure::Counter;

#[derive(Debug, Default)]
pub(crate) struct Metrics {
    pub(crate) evicted_for_slots: Counter,
    pub(crate) evicted_for_memory: Counter,
    pub(crate) rejected_by_address: Counter,
    pub(crate) rejected_for_memory: Counter,
}

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct LimitCounts {
    /// Waiting connections that were closed to admit new ones.
    pub evicted_for_slots: u64,
    /// Waiting connections that were closed to free buffer memory.
    pub evicted_for_memory: u64,
    /// Connections and proxied requests over the limit of their address.
    pub rejected_by_address: u64,
    /// Requests and responses for which there was no buffer memory.
    pub rejected_for_memory: u64,
}

impl Metrics {
    pub(crate) fn read(&self) -> LimitCounts {
        LimitCounts {
            evicted_for_slots: self.evicted_for_slots.get(),
            evicted_for_memory: self.evicted_for_memory.get(),
            rejected_by_address: self.rejected_by_address.get(),
            rejected_for_memory: self.rejected_for_memory.get(),
        }
    }
}
