//! Chooses the connections to close when a server runs out of connection slots or buffer memory.
//!
//! Timeouts alone cannot protect a server, because a client can reconnect every time it times out.
//! A connection that is waiting for its client therefore keeps its resources only as long as no
//! other connection needs them. Connections are evicted first from the client network that holds
//! the most resources.

use std::cmp::Reverse;
use std::collections::HashMap;
use std::net::IpAddr;

use tokio::time::Instant;

/// Sets the threshold at which a client network is considered to be flooding the server. A network
/// is flooding if it holds more than `1 / FLOOD_DIVISOR` of the resources that are held by all
/// waiting connections.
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
    /// How much would be freed by closing the connection, in either connection slots or bytes.
    pub(crate) amount: usize,
    pub(crate) waiting_since: Instant,
    /// Whether the connection has been waiting for longer than its grace period.
    pub(crate) is_overdue: bool,
    /// Whether at least one request on the connection has succeeded.
    pub(crate) is_established: bool,
}

/// Chooses which connections to close in order to free the given amount of a resource.
///
/// The chosen connections may free less than was requested, because a connection is never closed
/// during its grace period. If a network is flooding the server and some of its connections are
/// still in their grace period, we wait for those rather than close connections from networks that
/// hold less.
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

    /// Runs `choose` on a table of connections and returns the indexes of the ones that it evicts.
    ///
    /// Each row holds a host number (0 for a trusted proxy), an amount, `is_overdue` and
    /// `is_established`. Connections in earlier rows have been waiting for longer.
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
