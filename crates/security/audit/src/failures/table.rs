//! Tracks recent signature failures and computes the delay for each error response.
//!
//! Failures are tracked separately for each client network. Every failure is assigned a time slot,
//! which is normally 100 ms after the slot of the network's previous failure. If the slot falls
//! within the next second, the error is returned immediately. This means that a client that makes
//! only a few requests with the wrong key is not slowed down. If the slot is further in the future,
//! the response is delayed by up to three seconds.
//!
//! As a result, a client that retries in a loop gets ten responses per second. Opening more
//! connections does not avoid the delay, because it applies to all of the client's connections.

use std::cmp::Reverse;
use std::collections::{BTreeMap, BinaryHeap, HashMap};
use std::net::IpAddr;
use std::time::Duration;

use ipnet::Ipv6Net;

#[derive(Clone, Copy, Debug)]
struct Limits {
    /// The time between error responses to a client that is being throttled.
    interval_ms: u64,
    /// The number of failures that a client can have in a burst before its responses are delayed.
    /// Must be at least 1.
    burst_failures: u64,
    /// Maximum delay of a response. This is shorter than the timeout of any AWS SDK.
    delay_ms_max: u64,
    /// Maximum number of networks to track. When the table is full, we evict the network that has
    /// gone the longest without a failure.
    networks_max: usize,
    /// Maximum number of responses that can be delayed concurrently.
    waiting_max: usize,
}

const LIMITS: Limits = Limits {
    interval_ms: 100,
    burst_failures: 10,
    delay_ms_max: 3_000,
    networks_max: 16_384,
    waiting_max: 1_024,
};

#[derive(Debug)]
pub(super) struct Table {
    limits: Limits,
    networks: HashMap<IpAddr, Network>,
    /// The tracked networks, ordered by their most recent failure. The key is that failure's
    /// sequence number.
    by_failure: BTreeMap<u64, IpAddr>,
    failures: u64,
    /// The time at which each delayed response is due to be sent.
    waiting: BinaryHeap<Reverse<u64>>,
}

#[derive(Clone, Copy, Debug)]
struct Network {
    /// The time slot that was assigned to this network's most recent failure. A response is delayed
    /// only if its slot is more than `burst_window_ms` in the future.
    slot_ms: u64,
    last_failure: u64,
}

impl Table {
    fn new(limits: Limits) -> Table {
        Table {
            limits,
            networks: HashMap::new(),
            by_failure: BTreeMap::new(),
            failures: 0,
            waiting: BinaryHeap::new(),
        }
    }

    pub(super) fn record_failure(&mut self, address: IpAddr, now_ms: u64) -> Duration {
        let slot_ms = self.next_slot(network_of(address), now_ms);
        let delay_ms = slot_ms.saturating_sub(now_ms + self.burst_window_ms());
        while self.waiting.peek().is_some_and(|end| end.0 <= now_ms) {
            self.waiting.pop();
        }
        // If too many responses are already delayed, send the signature error immediately to free
        // the connection. We could return a throttling error instead, but that would triple the
        // load, because SDKs retry throttled calls. They do not retry after a signature error.
        if delay_ms == 0 || self.waiting.len() >= self.limits.waiting_max {
            return Duration::ZERO;
        }
        self.waiting.push(Reverse(now_ms + delay_ms));
        Duration::from_millis(delay_ms)
    }

    fn next_slot(&mut self, address: IpAddr, now_ms: u64) -> u64 {
        let known = self.networks.remove(&address);
        if let Some(network) = known {
            self.by_failure.remove(&network.last_failure);
        } else if self.networks.len() >= self.limits.networks_max
            && let Some((_, oldest)) = self.by_failure.pop_first()
        {
            self.networks.remove(&oldest);
        }
        let next_ms = known.map_or(0, |network| network.slot_ms + self.limits.interval_ms);
        let last_ms = now_ms + self.burst_window_ms() + self.limits.delay_ms_max;
        let slot_ms = next_ms.max(now_ms).min(last_ms);
        self.failures += 1;
        let network = Network {
            slot_ms,
            last_failure: self.failures,
        };
        self.networks.insert(address, network);
        self.by_failure.insert(self.failures, address);
        slot_ms
    }

    /// Returns how far in the future a failure's time slot can be before we start delaying the
    /// response.
    fn burst_window_ms(&self) -> u64 {
        (self.limits.burst_failures - 1) * self.limits.interval_ms
    }
}

impl Default for Table {
    fn default() -> Table {
        Table::new(LIMITS)
    }
}

/// Returns the address under which failures are counted. IPv6 addresses are truncated to their /64
/// prefix, because a client normally controls the whole prefix.
fn network_of(address: IpAddr) -> IpAddr {
    match address.to_canonical() {
        IpAddr::V4(address) => address.into(),
        IpAddr::V6(address) => Ipv6Net::new_assert(address, 64).network().into(),
    }
}

#[cfg(test)]
mod tests;
