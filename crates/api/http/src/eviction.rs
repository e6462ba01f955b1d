//! Chooses the connections to close when a port is out of connection slots or buffer memory.
//!
//! Timeouts alone cannot protect a port, because a client can reconnect as often as it times out.
//! A connection that waits for its client therefore keeps its resources only while no other
//! connection needs them. The network that holds the most loses its connections first.

use std::cmp::Reverse;
use std::collections::HashMap;
use std::net::IpAddr;

use tokio::time::Instant;

/// A network that holds more than this fraction of all that waiting connections hold is a flood.
const FLOOD_DIVISOR: usize = 8;

/// The resource for which a connection is closed.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Resource {
    Slot,
    RequestMemory,
    ResponseMemory,
}

/// A connection that holds some of a scarce resource while it waits.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Candidate {
    /// `None` for a trusted proxy, which speaks for many clients.
    pub(crate) network: Option<IpAddr>,
    /// The number of slots or bytes that closing the connection frees.
    pub(crate) amount: usize,
    pub(crate) waiting_since: Instant,
    /// True if the connection has waited for longer than its grace period.
    pub(crate) is_overdue: bool,
    /// True once a request of the connection has succeeded.
    pub(crate) is_established: bool,
}

/// Returns the connections to close in order to free `amount`. They may free less: no connection
/// is closed within its grace period, or while a flood that holds more is within its own.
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

    /// Each row is a host (0 for a trusted proxy), an amount and the two flags. Earlier rows are older.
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
    fn the_network_that_holds_the_most_loses_first() {
        let rows = [0, 0, 0, 1, 2, 2].map(|host| (host, 1, true, false));
        assert_eq!(chosen(&rows, 4), [4, 5, 3, 0]);
        let rows = [(1, 5, true, false), (2, 9, true, false)];
        assert_eq!(chosen(&rows, 9), [1]);
    }

    #[test]
    fn established_connections_go_last() {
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
