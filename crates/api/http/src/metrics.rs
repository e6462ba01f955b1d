//! Counts the connections and requests that were evicted or rejected because of the server's
//! limits.

use squorum_types::measure::Counter;

#[derive(Debug, Default)]
pub(crate) struct Metrics {
    pub(crate) evicted_for_slots: Counter,
    pub(crate) evicted_for_memory: Counter,
    pub(crate) yielded: Counter,
    pub(crate) rejected_by_address: Counter,
    pub(crate) rejected_for_memory: Counter,
}

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct LimitCounts {
    /// Number of connections that were evicted to free a slot for a new connection.
    pub evicted_for_slots: u64,
    /// Number of connections that were evicted to free buffer memory.
    pub evicted_for_memory: u64,
    /// Number of connections that were closed after a response to free resources for other clients.
    pub yielded: u64,
    /// Number of connections and proxied requests that exceeded the per-address limit.
    pub rejected_by_address: u64,
    /// Number of requests and responses that failed for lack of buffer memory.
    pub rejected_for_memory: u64,
}

impl Metrics {
    pub(crate) fn read(&self) -> LimitCounts {
        LimitCounts {
            evicted_for_slots: self.evicted_for_slots.get(),
            evicted_for_memory: self.evicted_for_memory.get(),
            yielded: self.yielded.get(),
            rejected_by_address: self.rejected_by_address.get(),
            rejected_for_memory: self.rejected_for_memory.get(),
        }
    }
}
