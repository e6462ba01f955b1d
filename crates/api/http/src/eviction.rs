//! Chooses the connections to close when a server runs out of connection slots or buffer memory.
//!
//! Timeouts alone cannot protect a server, because a malicious client can simply reconnect after
//! each timeout. Instead, when resources run low, the server closes connections that are waiting
//! for their clients. It starts with the client network that is using the most resources.

use std::cmp::Reverse;
use std::collections::HashMap;
use std::net::IpAddr;

use tokio::time::Instant;

/// Controls when a client network is considered to be flooding the server. We add up the resources
/// used by all waiting connections. If one network accounts for more than `1 / FLOOD_DIVISOR` of
/// the total, that network is flooding.
const FLOOD_DIVISOR: usize = 8;

/// A resource that can be reclaimed by closing a connection.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Resource {
    Slot,
    RequestMemory,
    ResponseMemory,
}

/// A connection that is waiting for its client and could be closed to free a resource.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Candidate {
    /// The network that the client connects from. This is `None` for a trusted proxy, because a
    /// proxy serves many different clients.
    pub(crate) network: Option<IpAddr>,
    /// The number of connection slots or bytes that would be freed by closing the connection.
    pub(crate) amount: usize,
    pub(crate) waiting_since: Instant,
    /// Whether the connection has been waiting for longer than its grace period.
    pub(crate) is_overdue: bool,
    /// Whether at least one request on the connection has succeeded.
    pub(crate) is_established: bool,
}

/// Chooses which connections to close in order to free `amount` of a resource.
///
/// A connection is never closed during its grace period, so the chosen connections may free less
/// than `amount`. In particular, a network that is flooding the server may have connections that
/// are still in their grace period. In that case, we wait until those connections can be closed,
/// rather than penalizing networks that use fewer resources.
pub(crate) fn choose<T>(mut all: Vec<(Candidate, T)>, amount: usize) -> Vec<(Candidate, T)> {
    let mut held = HashMap::<IpAddr, usize>::new();
    for (candidate, _) in &all {
        if let Some(network) = candidate.network {
            *held.entry(network).or_default() += candidate.amount;
        }
    }
    let held_by = |it: &Candidate| it.network.and_then(|network| held.get(&network).copied());
    let total: usize = all.iter().map(|(it, _)| it.amount).sum();
    all.retain(|(it, _)| it.is_overdue || held_by(it) > Some(total / FLOOD_DIVISOR));
    all.sort_by_cached_key(|(it, _)| {
        (
            Reverse(held_by(it)),
            !it.is_overdue,
            it.is_established,
            it.waiting_since,
        )
    });
    let mut freed = 0;
    let is_needed = |(candidate, _): &(Candidate, T)| {
        let is_needed = freed < amount && candidate.is_overdue;
        freed += candidate.amount;
        is_needed
    };
    all.into_iter().take_while(is_needed).collect()
}

#[cfg(test)]
mod tests {
    use std::time::Duration;

    use super::*;

    /// Runs `choose` on a list of connections, and returns the indexes of the connections that it
    /// selects.
    ///
    /// Each row describes one connection as `(host, amount, is_overdue, is_established)`, where
    /// host 0 stands for a trusted proxy. The rows are ordered by waiting time, longest first.
    fn chosen(rows: &[(u8, usize, bool, bool)], amount: usize) -> Vec<u64> {
        let start = Instant::now();
        let candidates = rows.iter().zip(0..).map(|(row, index)| {
            let candidate = Candidate {
                network: (row.0 > 0).then(|| IpAddr::from([10, 0, 0, row.0])),
                amount: row.1,
                waiting_since: start + Duration::from_secs(index),
                is_overdue: row.2,
                is_established: row.3,
            };
            (candidate, index)
        });
        let chosen = choose(candidates.collect(), amount);
        chosen.into_iter().map(|(_, index)| index).collect()
    }

    #[test]
    fn the_network_that_holds_the_most_is_evicted_first() {
        let rows = [0, 0, 0, 1, 2, 2].map(|host| (host, 1, true, false));
        assert_eq!(chosen(&rows, 4), [4, 5, 3, 0]);
        let rows = [(1, 5, true, false), (2, 9, true, false)];
        assert_eq!(chosen(&rows, 9), [1]);
    }

    #[test]
    fn established_connections_are_evicted_last() {
        let rows = [true, false, false].map(|is_established| (1, 1, true, is_established));
        assert_eq!(chosen(&rows, 3), [1, 2, 0]);
    }

    #[test]
    fn many_small_holders_cannot_hide_behind_a_busy_client() {
        let mut rows = Vec::from_iter((1..=30).map(|host| (host, 1, true, false)));
        rows.push((99, 2, false, true));
        assert_eq!(chosen(&rows, 2), [0, 1]);
    }

    #[test]
    fn a_flood_within_its_grace_period_does_not_evict_others() {
        let flood = (2, 1, false, false);
        assert!(chosen(&[(1, 1, true, false), flood, flood], 1).is_empty());
    }
}
