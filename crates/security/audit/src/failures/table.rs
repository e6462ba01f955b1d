//! Who failed lately, and when each next failure is told.
//!
//! A network's failures take turns, one every interval. Those within the first second are told at once, so that a
//! client with a wrong key sees its error without delay; those beyond wait for their turn, at most for a few
//! seconds. So one that tries again and again in a row hears ten answers a second, and one on many connections has
//! each of them wait.

use std::cmp::Reverse;
use std::collections::{BTreeMap, BinaryHeap, HashMap};
use std::net::{IpAddr, Ipv6Addr};
use std::time::Duration;

#[derive(Clone, Copy, Debug)]
struct Limits {
    /// Between two turns.
    interval_ms: u64,
    /// How many failures are told at once; one at least.
    free_failures: u64,
    /// Shorter than the time-out of any SDK.
    delay_ms_max: u64,
    /// Networks that are remembered. The one that was quiet for the longest time is forgotten first.
    networks_max: usize,
    /// Clients that wait at the same time.
    waiting_max: usize,
}

const LIMITS: Limits = Limits {
    interval_ms: 100,
    free_failures: 10,
    delay_ms_max: 3_000,
    networks_max: 16_384,
    waiting_max: 1_024,
};

#[derive(Debug)]
pub(super) struct Table {
    limits: Limits,
    networks: HashMap<IpAddr, Network>,
    /// Networks by their last failure.
    by_failure: BTreeMap<u64, IpAddr>,
    failures: u64,
    /// When each of those who wait is told.
    waiting: BinaryHeap<Reverse<u64>>,
}

#[derive(Clone, Copy, Debug)]
struct Network {
    /// The turn of its last failure. A turn that is less than the free ones ahead is told at once.
    turn_ms: u64,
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

    pub(super) fn note(&mut self, address: IpAddr, now_ms: u64) -> Duration {
        let turn_ms = self.next_turn(network_of(address), now_ms);
        let delay_ms = turn_ms.saturating_sub(now_ms + self.free_ms());
        while self.waiting.peek().is_some_and(|end| end.0 <= now_ms) {
            self.waiting.pop();
        }
        // Beyond the bound a client is told at once: that frees its connection, and SDKs take a wrong signature as
        // final. They would repeat a call that is throttled, and come three times as often.
        if delay_ms == 0 || self.waiting.len() >= self.limits.waiting_max {
            return Duration::ZERO;
        }
        self.waiting.push(Reverse(now_ms + delay_ms));
        Duration::from_millis(delay_ms)
    }

    fn next_turn(&mut self, address: IpAddr, now_ms: u64) -> u64 {
        let known = self.networks.remove(&address);
        if let Some(network) = known {
            self.by_failure.remove(&network.last_failure);
        } else if self.networks.len() >= self.limits.networks_max
            && let Some((_, quietest)) = self.by_failure.pop_first()
        {
            self.networks.remove(&quietest);
        }
        let next_ms = known.map_or(0, |network| network.turn_ms + self.limits.interval_ms);
        let last_ms = now_ms + self.free_ms() + self.limits.delay_ms_max;
        let turn_ms = next_ms.max(now_ms).min(last_ms);
        self.failures += 1;
        let network = Network {
            turn_ms,
            last_failure: self.failures,
        };
        self.networks.insert(address, network);
        self.by_failure.insert(self.failures, address);
        turn_ms
    }

    /// How far ahead the turn of a failure is that is told at once.
    fn free_ms(&self) -> u64 {
        (self.limits.free_failures - 1) * self.limits.interval_ms
    }
}

impl Default for Table {
    fn default() -> Table {
        Table::new(LIMITS)
    }
}

/// The first 64 bits of an IPv6 address: whoever has one has all that begin with them.
fn network_of(address: IpAddr) -> IpAddr {
    match address.to_canonical() {
        IpAddr::V4(address) => address.into(),
        IpAddr::V6(address) => {
            let network = address.to_bits() & !u128::from(u64::MAX);
            Ipv6Addr::from_bits(network).into()
        }
    }
}

#[cfg(test)]
mod tests;
