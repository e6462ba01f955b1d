//! A shard replica with its own store and configurable cache sizes.

use std::cell::Cell;
use std::ops::Range;

use bytes::Bytes;
use squorum_proto::queue as proto;
use squorum_queue::{Limits, Shard, ShardApplyResult, shard_range};
use squorum_store::memory::{MemoryCursor, MemoryStore};
use squorum_store::{Cursor, Overlay, Store, StoreError, View, WriteBatch, digest_range};
use squorum_types::ShardId;

use crate::model::Rules;

pub(crate) const SHARD: ShardId = ShardId(3);

/// The cache sizes of a replica.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Caches {
    pub(crate) window_entries: usize,
    pub(crate) window_entries_total: usize,
    pub(crate) cached_partitions: usize,
}

impl Caches {
    /// Cache sizes that are so small that almost everything is evicted immediately.
    pub(crate) const TINY: Caches = Caches {
        window_entries: 2,
        window_entries_total: 4,
        cached_partitions: 1,
    };
    pub(crate) const SMALL: Caches = Caches {
        window_entries: 5,
        window_entries_total: 40,
        cached_partitions: 2,
    };
    pub(crate) const LARGE: Caches = Caches {
        window_entries: 1000,
        window_entries_total: 100_000,
        cached_partitions: 1000,
    };
}

pub(crate) fn limits(rules: Rules, caches: Caches, step_budget: usize) -> Limits {
    Limits {
        window_entries: caches.window_entries,
        window_entries_total: caches.window_entries_total,
        cached_partitions: caches.cached_partitions,
        session_window: rules.session_window,
        sessions_max: rules.sessions_max,
        session_ttl_ms: rules.session_ttl_ms,
        session_idle_ms: rules.session_idle_ms,
        confirmation_wait_ms: 30_000,
        step_budget,
        // Scale this limit with the step budget, so that tests with a small budget can only move a
        // few messages per entry.
        moved_bytes_max: step_budget.saturating_mul(16),
        response_bytes: usize::MAX,
        in_flight_max: rules.in_flight_max,
        noisy_in_flight_min: rules.noisy_in_flight_min,
        outbox_max: rules.outbox_max,
        fan_out_batches_max: 100,
    }
}

pub(crate) struct Replica {
    id: ShardId,
    limits: Limits,
    pub(crate) store: MemoryStore,
    pub(crate) shard: Shard,
    /// Number of store scans performed while applying entries.
    pub(crate) scans: Cell<usize>,
}

/// A store wrapper that counts scans.
struct Counted<'a>(&'a MemoryStore, &'a Cell<usize>);

impl View for Counted<'_> {
    type Cursor<'a>
        = MemoryCursor
    where
        Self: 'a;

    fn get(&self, key: &[u8]) -> Result<Option<Bytes>, StoreError> {
        self.0.get(key)
    }

    fn scan(&self, range: Range<&[u8]>) -> Result<MemoryCursor, StoreError> {
        self.1.update(|scans| scans + 1);
        self.0.scan(range)
    }
}

impl Replica {
    pub(crate) fn new(limits: Limits) -> Replica {
        Replica::for_shard(SHARD, limits)
    }

    pub(crate) fn for_shard(id: ShardId, limits: Limits) -> Replica {
        let store = MemoryStore::new();
        let shard = Shard::open(&store, id, limits.clone()).unwrap();
        Replica {
            id,
            limits,
            store,
            shard,
            scans: Cell::default(),
        }
    }

    /// Applies several entries in one transaction. For each entry, returns its result and the
    /// shard's digest at that point.
    pub(crate) fn apply<'a>(
        &mut self,
        entries: impl IntoIterator<Item = (&'a proto::Entry, bool)>,
    ) -> Vec<(ShardApplyResult, u64)> {
        let store = Counted(&self.store, &self.scans);
        let mut overlay = Overlay::new(&store);
        let mut applied = Vec::new();
        for (entry, wants_bodies) in entries {
            let effects = self.shard.apply(&mut overlay, entry, wants_bodies).unwrap();
            applied.push((effects, self.shard.digest()));
        }
        let batch = overlay.into_batch();
        self.store.commit(batch).unwrap();
        applied
    }

    pub(crate) fn restart(&mut self) {
        self.shard = Shard::open(&self.store, self.id, self.limits.clone()).unwrap();
    }

    /// Copies only the shard's rows to a new store, and restarts the replica from that store.
    pub(crate) fn copy(&mut self) {
        let copy = MemoryStore::new();
        let mut batch = WriteBatch::new();
        let range = shard_range(self.id);
        let mut rows = self.store.scan(&range.start..&range.end).unwrap();
        while let Some((key, value)) = rows.next().unwrap() {
            batch.put(key.to_vec(), value.to_vec());
        }
        copy.commit(batch).unwrap();
        self.store = copy;
        self.restart();
    }

    /// Returns a digest of all rows in the store.
    pub(crate) fn rows_digest(&self) -> u64 {
        digest_range(&self.store, &[0][..]..&[0xff; 8][..]).unwrap()
    }

    pub(crate) fn rows_count(&self) -> usize {
        let mut rows = self.store.scan(&[0][..]..&[0xff; 8][..]).unwrap();
        let mut count = 0;
        while rows.advance().unwrap() {
            count += 1;
        }
        count
    }
}
