//! Tracks the open connections of a server.

use std::collections::HashMap;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

use tokio::time::Instant;

use super::Limits;
use super::eviction::{self, Resource};
use super::exchange::Exchange;

#[derive(Debug, Default)]
pub(crate) struct ConnectionTable {
    // Connections are keyed by the memory address of their `Exchange`. We only hold the lock long
    // enough to insert, remove or copy entries.
    open: Mutex<HashMap<usize, Arc<Exchange>>>,
    is_crowded: AtomicBool,
}

/// A guard that removes its connection from the table when dropped.
#[derive(Debug)]
pub(crate) struct Slot {
    table: Arc<ConnectionTable>,
    pub(crate) exchange: Arc<Exchange>,
}

impl ConnectionTable {
    fn open(&self) -> MutexGuard<'_, HashMap<usize, Arc<Exchange>>> {
        self.open.lock().unwrap_or_else(PoisonError::into_inner)
    }

    pub(crate) fn count(&self) -> usize {
        self.open().len()
    }

    pub(crate) fn insert(self: &Arc<Self>, exchange: Exchange) -> Slot {
        let (table, exchange) = (Arc::clone(self), Arc::new(exchange));
        let key = Arc::as_ptr(&exchange).addr();
        self.open().insert(key, Arc::clone(&exchange));
        Slot { table, exchange }
    }

    /// Returns `true` if the server is at its connection limit and a new connection is waiting to
    /// be admitted.
    pub(crate) fn is_crowded(&self) -> bool {
        self.is_crowded.load(Ordering::Relaxed)
    }

    pub(crate) fn set_crowded(&self, is_crowded: bool) {
        self.is_crowded.store(is_crowded, Ordering::Relaxed);
    }

    /// Tries to free `amount` of a resource by evicting connections. Only connections that are
    /// waiting for their clients are considered.
    pub(crate) fn evict(&self, resource: Resource, amount: usize, limits: &Limits) {
        let open: Vec<_> = self.open().values().cloned().collect();
        let now = Instant::now();
        let candidates = open
            .into_iter()
            .filter_map(|exchange| Some((exchange.candidate(resource, limits, now)?, exchange)));
        for (candidate, exchange) in eviction::choose(candidates.collect(), amount) {
            exchange.evict(resource, candidate.waiting_since);
        }
    }
}

impl Drop for Slot {
    fn drop(&mut self) {
        let key = Arc::as_ptr(&self.exchange).addr();
        self.table.open().remove(&key);
    }
}
