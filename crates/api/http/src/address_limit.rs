//! Limits the number of connections per client address.

use std::collections::HashMap;
use std::net::{IpAddr, Ipv6Addr};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

use squorum_types::service::{QuotaKind, QuotaUsage};

/// Maximum number of rejected connections that one address can have open. A rejected connection is
/// kept open only so that we can send the client an error response.
const REJECTED_MAX: usize = 32;

/// Returns the address that identifies a client for the per-address connection limit. IPv6
/// addresses are truncated to their /64 prefix, because a single host can use any address within
/// that prefix.
pub fn client_network(address: IpAddr) -> IpAddr {
    match address.to_canonical() {
        IpAddr::V6(address) => Ipv6Addr::from_bits(address.to_bits() >> 64 << 64).into(),
        address => address,
    }
}

/// Tracks how many connections each client address has open.
///
/// The table cannot grow without bound, because it never has more entries than there are open
/// connections.
#[derive(Debug)]
pub(crate) struct AddressLimit {
    connections_max: usize,
    /// The connection counts for each client network. Admitted and rejected connections are counted
    /// separately, and the `bool` in the key is `true` for the rejected ones.
    counts: Mutex<HashMap<(IpAddr, bool), usize>>,
}

/// A guard that counts one connection against its address until the guard is dropped.
#[derive(Debug)]
pub(crate) struct Admission {
    limit: Arc<AddressLimit>,
    network: IpAddr,
    /// Whether the connection exceeds the limit and will only receive an error response.
    pub(crate) is_rejected: bool,
}

impl AddressLimit {
    pub(crate) fn new(connections_max: usize) -> Arc<AddressLimit> {
        Arc::new(AddressLimit {
            connections_max,
            counts: Mutex::default(),
        })
    }

    fn counts(&self) -> MutexGuard<'_, HashMap<(IpAddr, bool), usize>> {
        self.counts.lock().unwrap_or_else(PoisonError::into_inner)
    }

    pub(crate) fn highest_usage(&self) -> Option<QuotaUsage> {
        let counts = self.counts();
        let admitted = counts.iter().filter(|((_, is_rejected), _)| !is_rejected);
        let ((network, _), count) = admitted.max_by_key(|(key, count)| (**count, **key))?;
        Some(QuotaUsage {
            kind: QuotaKind::Connections,
            subject: network.to_string(),
            used: *count as u64,
            limit: self.connections_max as u64,
        })
    }

    /// Counts a new connection from `network`. Returns `None` if the connection must be closed
    /// without a response.
    pub(crate) fn admit(self: &Arc<Self>, network: IpAddr) -> Option<Admission> {
        let mut counts = self.counts();
        let count = |is_rejected| counts.get(&(network, is_rejected)).copied().unwrap_or(0);
        let is_rejected = count(false) >= self.connections_max;
        if is_rejected && count(true) >= REJECTED_MAX {
            return None;
        }
        *counts.entry((network, is_rejected)).or_default() += 1;
        Some(Admission {
            limit: Arc::clone(self),
            network,
            is_rejected,
        })
    }
}

impl Drop for Admission {
    fn drop(&mut self) {
        let (mut counts, key) = (self.limit.counts(), (self.network, self.is_rejected));
        if let Some(count @ 2..) = counts.remove(&key) {
            counts.insert(key, count - 1);
        }
    }
}

#[cfg(test)]
mod tests {
    #![allow(clippy::unwrap_used)]

    use super::*;

    #[test]
    fn rejected_connections_are_bounded_and_do_not_use_the_allowance() {
        let (limit, network) = (AddressLimit::new(1), IpAddr::from([10, 0, 0, 1]));
        let first = limit.admit(network).unwrap();
        let rejected: Vec<_> = (0..100).filter_map(|_| limit.admit(network)).collect();
        assert!(!first.is_rejected && rejected.iter().all(|it| it.is_rejected));
        assert_eq!(rejected.len(), REJECTED_MAX);
        drop(first);
        assert!(!limit.admit(network).unwrap().is_rejected);
        drop(rejected);
        assert!(limit.counts().is_empty());
    }

    #[test]
    fn ipv6_clients_are_counted_by_network() {
        let network = |text: &str| client_network(text.parse().unwrap()).to_string();
        assert_eq!(network("2001:db8:0:1:2:3:4:5"), "2001:db8:0:1::");
        assert_eq!(network("::ffff:10.0.0.1"), "10.0.0.1");
    }
}
