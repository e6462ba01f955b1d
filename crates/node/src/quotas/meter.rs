//! Measures how many bytes one shard stores, so that they can be counted against each account's
//! quota. This is only done if a storage quota is configured.

use std::ops::ControlFlow;
use std::sync::{Arc, Weak};

use squorum_queue::{Generation, SizeChange, read_generations, scan_sizes, size_changes};
use squorum_store::{Overlay, StateStore, Store, StoreError, View};
use squorum_types::ShardId;
use tokio::runtime::Handle;

use super::StoredBytes;

/// The initial scan updates the totals each time it has counted this many bytes.
const SCAN_STEP_BYTES: i64 = 4 << 20;

#[derive(Debug)]
pub(crate) struct Meter {
    stored: Arc<StoredBytes>,
    shard: ShardId,
    /// Distinguishes this meter from that of an earlier replica of the same shard.
    number: u64,
    runtime: Handle,
    /// A cancellation token. Dropping it stops the initial scan.
    scan: Arc<()>,
}

impl Meter {
    pub(crate) fn start(
        stored: &Arc<StoredBytes>,
        store: &StateStore,
        shard: ShardId,
    ) -> Result<Meter, StoreError> {
        let mut ledger = stored.ledger.lock();
        let number = *ledger
            .meters
            .entry(shard)
            .and_modify(|it| *it += 1)
            .or_default();
        drop(ledger);
        let mut meter = Meter {
            stored: Arc::clone(stored),
            shard,
            number,
            runtime: Handle::current(),
            scan: Arc::default(),
        };
        meter.restart(store)?;
        Ok(meter)
    }

    /// Resets the shard's totals and starts a background scan to recompute them.
    ///
    /// The caller must not apply entries during this call. This ensures that each message is
    /// counted exactly once, either by the scan or by [`record`](Self::record).
    pub(crate) fn restart(&mut self, store: &StateStore) -> Result<(), StoreError> {
        self.scan = Arc::default();
        let snapshot = store.snapshot();
        let mut generations = read_generations(&snapshot, self.shard)?;
        let mut ledger = self.stored.ledger.lock();
        ledger.forget_shard(self.shard);
        for (generation, _) in &generations {
            ledger.record(self.shard, SizeChange::Current(*generation));
        }
        drop(ledger);
        generations.retain(|(_, has_messages)| *has_messages);
        let scan = Scan {
            stored: Arc::clone(&self.stored),
            shard: self.shard,
            token: Arc::downgrade(&self.scan),
        };
        let (scan_lock, store) = (Arc::clone(&self.stored.scan_lock), store.clone());
        self.runtime.spawn(async move {
            let scan_lock = scan_lock.lock_owned().await;
            tokio::task::spawn_blocking(move || {
                let mut generations = generations.into_iter();
                let scanned = generations.try_for_each(|(it, _)| scan.run(&snapshot, &store, it));
                if let Err(error) = scanned {
                    tracing::error!(%error, "could not measure the size of the messages stored in a shard");
                }
                drop(scan_lock);
            });
        });
        Ok(())
    }

    /// Records the writes of a transaction that is about to be committed.
    pub(crate) fn record(&self, txn: &Overlay<'_, StateStore>) -> Result<(), StoreError> {
        let changes = size_changes(txn, self.shard)?;
        let mut ledger = self.stored.ledger.lock();
        for change in changes {
            ledger.record(self.shard, change);
        }
        drop(ledger);
        drop(self.stored.lock_ledger(txn.base()));
        Ok(())
    }
}

/// Removes the bytes of a replica that has stopped, unless a new replica has already taken over.
impl Drop for Meter {
    fn drop(&mut self) {
        let mut ledger = self.stored.ledger.lock();
        self.scan = Arc::default();
        if ledger.meters.get(&self.shard) == Some(&self.number) {
            ledger.forget_shard(self.shard);
        }
    }
}

/// A background scan that measures the messages that were already in a shard when we started
/// tracking its size.
struct Scan {
    stored: Arc<StoredBytes>,
    shard: ShardId,
    token: Weak<()>,
}

impl Scan {
    fn run(
        &self,
        snapshot: &impl View,
        meta: &impl View,
        generation: Generation,
    ) -> Result<(), StoreError> {
        if self.token.strong_count() == 0 {
            return Ok(());
        }
        let mut bytes = 0;
        scan_sizes(snapshot, self.shard, generation, |size| {
            bytes += size;
            match bytes >= SCAN_STEP_BYTES {
                true => self.report(meta, generation, std::mem::take(&mut bytes)),
                false => ControlFlow::Continue(()),
            }
        })?;
        let _ = self.report(meta, generation, bytes);
        Ok(())
    }

    fn report(&self, meta: &impl View, generation: Generation, bytes: i64) -> ControlFlow<()> {
        let mut ledger = self.stored.lock_ledger(meta);
        // Check for cancellation while holding the lock, so that an old scan cannot add bytes after
        // a restart has reset the shard's totals.
        if self.token.strong_count() == 0 {
            return ControlFlow::Break(());
        }
        ledger.record(self.shard, SizeChange::Bytes(generation, bytes));
        ControlFlow::Continue(())
    }
}

#[cfg(test)]
mod tests {
    #![allow(clippy::unwrap_used)]

    use squorum_store::memory::MemoryStore;
    use squorum_types::service::Quota;
    use squorum_types::{AccountId, PartitionId, QueueId};

    use super::*;

    #[tokio::test]
    async fn only_the_current_meter_of_a_shard_takes_its_bytes_away() {
        let quota = Quota {
            default: Some(100),
            ..Quota::default()
        };
        let (stored, store, shard) = (StoredBytes::new(quota), MemoryStore::new(), ShardId(3));
        let [old, new] = [(); 2].map(|()| Meter::start(&stored, &store.handle(), shard).unwrap());
        let generation = Generation {
            partition: PartitionId {
                queue: QueueId(1),
                index: 0,
            },
            number: 0,
        };
        let mut ledger = stored.ledger.lock();
        ledger.record(shard, SizeChange::Current(generation));
        ledger.record(shard, SizeChange::Bytes(generation, 100));
        ledger.assign(|_| Some(AccountId::default()));
        drop(ledger);
        drop(old);
        assert!(stored.is_full(&AccountId::default()));
        drop(new);
        assert!(!stored.is_full(&AccountId::default()));
    }
}
