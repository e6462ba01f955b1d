//! Tracks the open connections of a server.

use std::collections::HashMap;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

use tokio::time::Instant;

use super::Limits;
use super::eviction::{self, Resource, Standing};
use super::exchange::Exchange;

#[derive(Debug, Default)]
pub(crate) struct ConnectionTable {
    // Connections are keyed by the memory address of their `Exchange`. We only hold the lock long
    // enough to insert, remove or copy entries.
    open: Mutex<HashMap<usize, Arc<Exchange>>>,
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

    /// Tries to free `amount` of a resource, by evicting connections or asking them to yield.
    pub(crate) fn evict(&self, resource: Resource, amount: usize, limits: &Limits) {
        let open: Vec<_> = self.open().values().cloned().collect();
        let now = Instant::now();
        let candidates = open
            .into_iter()
            .filter_map(|exchange| Some((exchange.candidate(resource, limits, now)?, exchange)));
        for (candidate, exchange) in eviction::choose(candidates.collect(), amount) {
            match candidate.standing {
                Standing::Overdue => exchange.evict(resource, candidate.waiting_since),
                // A transfer that is making progress frees its memory without closing.
                Standing::InGrace if resource != Resource::Slot => {}
                Standing::Busy | Standing::InGrace => exchange.ask_to_yield(now),
            }
        }
    }
}

impl Drop for Slot {
    fn drop(&mut self) {
        let key = Arc::as_ptr(&self.exchange).addr();
        self.table.open().remove(&key);
    }
}
