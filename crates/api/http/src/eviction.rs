//! Chooses the connections that give way when a server runs out of connection slots or buffer memory.
//!
//! Timeouts alone cannot protect a server, because a client can simply reconnect after each timeout.
//! Instead, the account that holds the most gives way, starting with its largest principal.
//! Connections whose callers are unknown count as one account, with a principal for each network.

use std::cmp::Reverse;
use std::collections::HashMap;

use squorum_types::Claimant;
use tokio::time::Instant;

/// An account or principal that holds more than `1 / FLOOD_DIVISOR` of a resource is flooding the
/// server.
const FLOOD_DIVISOR: usize = 8;

/// A resource that can be reclaimed by closing a connection.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Resource {
    Slot,
    RequestMemory,
    ResponseMemory,
}

/// Determines how a connection can give way. The variants are in order of preference.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Standing {
    /// The grace period has passed, so the connection can be closed at once.
    Overdue,
    /// A request is being handled. It can be asked to finish early.
    Busy,
    /// The connection is waiting for its client, or has already been asked to finish.
    InGrace,
}

/// A connection that holds a part of a resource.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Candidate {
    pub(crate) claimant: Claimant,
    /// The number of connection slots or bytes that would be freed by closing the connection.
    pub(crate) amount: usize,
    pub(crate) waiting_since: Instant,
    pub(crate) standing: Standing,
    /// Whether at least one request on the connection has succeeded.
    pub(crate) is_established: bool,
}

/// Chooses the connections that must give way in order to free `amount` of a resource.
///
/// If all remaining connections of a flooding claimant are in their grace period, the result ends
/// with them and frees less than `amount`. It is better to wait for those connections than to
/// penalize claimants that hold less.
pub(crate) fn choose<T>(mut all: Vec<(Candidate, T)>, amount: usize) -> Vec<(Candidate, T)> {
    let mut accounts = HashMap::<u64, usize>::new();
    let mut principals = HashMap::<Claimant, usize>::new();
    for (it, _) in &all {
        *accounts.entry(it.claimant.account).or_default() += it.amount;
        *principals.entry(it.claimant).or_default() += it.amount;
    }
    let flood = accounts.values().sum::<usize>() / FLOOD_DIVISOR;
    let counts = |it: &Candidate, held: usize| it.standing != Standing::InGrace || held > flood;
    all.retain(|(it, _)| counts(it, accounts[&it.claimant.account]));
    all.sort_by_cached_key(|(it, _)| {
        let of_principal = Some(principals[&it.claimant]).filter(|held| counts(it, *held));
        (
            Reverse((accounts[&it.claimant.account], of_principal)),
            it.standing,
            it.is_established,
            it.waiting_since,
        )
    });
    let (mut freed, mut is_waiting) = (0, false);
    let is_needed = |(it, _): &(Candidate, T)| {
        let is_in_grace = it.standing == Standing::InGrace;
        let is_needed = freed < amount && (is_in_grace || !is_waiting);
        is_waiting |= is_in_grace;
        freed += if is_in_grace { 0 } else { it.amount };
        is_needed
    };
    all.into_iter().take_while(is_needed).collect()
}

#[cfg(test)]
mod tests {
    use std::time::Duration;

    use super::Standing::{Busy, InGrace, Overdue};
    use super::*;

    /// Each row has an account, a principal, an amount and a standing. Earlier rows are older.
    fn chosen(rows: &[(u64, u64, usize, Standing)], amount: usize) -> Vec<u64> {
        let start = Instant::now();
        let candidates = rows.iter().zip(0..).map(|(row, index)| {
            let (account, principal, amount, standing) = *row;
            let candidate = Candidate {
                claimant: Claimant { account, principal },
                amount,
                waiting_since: start + Duration::from_secs(index),
                standing,
                is_established: false,
            };
            (candidate, index)
        });
        let chosen = choose(candidates.collect(), amount);
        chosen.into_iter().map(|(_, index)| index).collect()
    }

    #[test]
    fn the_largest_principal_of_the_largest_account_gives_way_first() {
        let holders = [(1, 1), (1, 1), (1, 1), (2, 1), (2, 2), (2, 3), (2, 3)];
        let rows = holders.map(|(account, principal)| (account, principal, 1, Overdue));
        assert_eq!(chosen(&rows, 5), [5, 6, 3, 4, 0]);
        assert_eq!(chosen(&[(1, 1, 5, Overdue), (1, 2, 9, Overdue)], 9), [1]);
    }

    #[test]
    fn long_polls_of_the_largest_holder_give_way_before_idle_connections_of_others() {
        let rows = [
            (1, 1, 1, Overdue),
            (2, 1, 1, Busy),
            (2, 1, 1, Busy),
            (2, 1, 1, Overdue),
        ];
        assert_eq!(chosen(&rows, 2), [3, 1]);
    }

    #[test]
    fn many_small_holders_cannot_hide_behind_a_busy_client() {
        let mut rows = Vec::from_iter((1..=30).map(|principal| (1, principal, 1, Overdue)));
        rows.push((1, 99, 2, InGrace));
        assert_eq!(chosen(&rows, 2), [0, 1]);
    }

    #[test]
    fn a_flood_within_its_grace_period_does_not_evict_others() {
        for account in [1, 2] {
            let flood = (account, 2, 1, InGrace);
            assert_eq!(chosen(&[(1, 1, 1, Overdue), flood, flood], 1), [1, 2]);
        }
    }
}
