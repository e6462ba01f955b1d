//! A cache of the shard's recently used partitions.

use std::collections::btree_map::Entry;
use std::collections::{BTreeMap, BTreeSet};

use squorum_proto::queue::{PartitionRow, QueueSettings};
use squorum_store::{Cursor, StoreError, Txn, View};
use squorum_types::{PartitionId, QueueId};

use crate::Limits;
use crate::garbage::Garbage;
use crate::keys::ShardKeys;
use crate::partition::{Partition, PartitionStatus, empty_row};
use crate::queues::Queues;
use crate::rows::{self, corrupt};
use crate::step::EntryTime;

#[derive(Debug)]
struct Cached {
    partition: Partition,
    /// The value of the entry counter when the partition was last used. The partition with the
    /// lowest value is evicted first.
    used_at: u64,
    /// Number of index keys that the partition had in memory when it was last saved.
    window_len: usize,
}

#[derive(Debug)]
pub(crate) struct Partitions {
    shard: ShardKeys,
    cached: BTreeMap<PartitionId, Cached>,
    /// The sum of `window_len` over all cached partitions.
    window_len: usize,
    /// The partitions accessed by the current entry.
    touched: BTreeSet<PartitionId>,
    /// A counter that identifies the current entry.
    entry: u64,
}

impl Partitions {
    pub(crate) fn new(shard: ShardKeys) -> Partitions {
        Partitions {
            shard,
            cached: BTreeMap::new(),
            window_len: 0,
            touched: BTreeSet::new(),
            entry: 0,
        }
    }

    pub(crate) fn begin_entry(&mut self) {
        self.entry += 1;
    }

    /// Loads a partition into the cache and marks it as accessed by the current entry. Creates the
    /// partition if it does not exist.
    pub(crate) fn touch<V: View>(
        &mut self,
        view: &V,
        id: PartitionId,
        limits: &Limits,
    ) -> Result<&mut Partition, StoreError> {
        self.touched.insert(id);
        let cached = match self.cached.entry(id) {
            Entry::Occupied(cached) => cached.into_mut(),
            Entry::Vacant(place) => place.insert(Cached {
                partition: Partition::load(view, self.shard, id, limits)?,
                used_at: 0,
                window_len: 0,
            }),
        };
        cached.used_at = self.entry;
        Ok(&mut cached.partition)
    }

    /// Marks all of a queue's partitions on this shard as accessed, so that the entry reports their
    /// status to the node.
    pub(crate) fn touch_queue<V: View>(
        &mut self,
        view: &V,
        queue: QueueId,
        limits: &Limits,
    ) -> Result<(), StoreError> {
        for id in self.ids_of_queue(view, queue)? {
            self.touch(view, id, limits)?;
        }
        Ok(())
    }

    /// Empties a queue by switching each of its partitions to a new generation. Returns the number
    /// of messages that were removed.
    pub(crate) fn empty_queue<T: Txn>(
        &mut self,
        txn: &mut T,
        queue: QueueId,
        garbage: &mut Garbage,
        limits: &Limits,
    ) -> Result<u64, StoreError> {
        let mut removed = 0;
        for id in self.ids_of_queue(txn, queue)? {
            let old = self.row(txn, id)?;
            removed += old.visible + old.in_flight + old.delayed;
            garbage.add(txn, self.shard, id, old.generation);
            let new = PartitionRow {
                last_sent_at_ms: old.last_sent_at_ms,
                move_progress: old.move_progress,
                credit: old.credit,
                ledger: old.ledger,
                ..empty_row(old.generation + 1, old.next_seq)
            };
            rows::put(txn, self.shard.partition(id), &new);
            self.uncache(id);
            self.touch(txn, id, limits)?;
        }
        Ok(removed)
    }

    /// Removes all partitions of a queue and returns the number of messages they contained.
    pub(crate) fn drop_queue<T: Txn>(
        &mut self,
        txn: &mut T,
        queue: QueueId,
        garbage: &mut Garbage,
    ) -> Result<u64, StoreError> {
        let mut removed = 0;
        for id in self.ids_of_queue(txn, queue)? {
            let old = self.row(txn, id)?;
            removed += old.visible + old.in_flight + old.delayed;
            garbage.add(txn, self.shard, id, old.generation);
            txn.delete(self.shard.partition(id));
            self.uncache(id);
            self.touched.insert(id);
        }
        Ok(removed)
    }

    /// Returns a partition's current generation, including unsaved changes, or `None` if the
    /// partition does not exist.
    pub(crate) fn generation<V: View>(
        &self,
        view: &V,
        id: PartitionId,
    ) -> Result<Option<u32>, StoreError> {
        match self.cached.get(&id) {
            Some(cached) => Ok(Some(cached.partition.row.generation)),
            None => rows::read_generation(view, self.shard, id),
        }
    }

    /// Returns `true` if a message has been added to a cached partition, even if the current entry
    /// has not saved the partition yet.
    pub(crate) fn has_cached_sends(&self) -> bool {
        let mut cached = self.cached.values();
        cached.any(|cached| cached.partition.row.next_seq > 1)
    }

    /// Returns a partition's current row, including unsaved changes.
    fn row<V: View>(&self, view: &V, id: PartitionId) -> Result<PartitionRow, StoreError> {
        match self.cached.get(&id) {
            Some(cached) => Ok(cached.partition.row.clone()),
            None => rows::get(view, &self.shard.partition(id))?
                .ok_or_else(|| corrupt("missing partition row")),
        }
    }

    /// Returns the IDs of a queue's partitions on this shard, including any created by the current
    /// entry.
    fn ids_of_queue<V: View>(
        &self,
        view: &V,
        queue: QueueId,
    ) -> Result<BTreeSet<PartitionId>, StoreError> {
        let id = |index| PartitionId { queue, index };
        let cached = self.cached.range(id(0)..=id(u16::MAX));
        let mut ids: BTreeSet<_> = cached.map(|(id, _)| *id).collect();
        let range = self.shard.partitions(queue);
        let mut cursor = view.scan(&range.start..&range.end)?;
        while let Some((key, _)) = cursor.next()? {
            let index = key
                .last_chunk()
                .ok_or_else(|| corrupt("malformed partition key"))?;
            ids.insert(id(u16::from_be_bytes(*index)));
        }
        Ok(ids)
    }

    /// Saves the partitions accessed by the current entry and returns their statuses. The status of
    /// a dropped partition is `None`.
    pub(crate) fn save<T: Txn>(
        &mut self,
        txn: &mut T,
        queues: &mut Queues,
        now: EntryTime,
        limits: &Limits,
    ) -> Result<Vec<(PartitionId, Option<PartitionStatus>)>, StoreError> {
        let mut statuses = Vec::with_capacity(self.touched.len());
        for id in std::mem::take(&mut self.touched) {
            let queue = queues.get(txn, self.shard, id.queue)?;
            let settings = queue.as_ref().and_then(|row| row.settings.as_ref());
            let Some(cached) = self.cached.get_mut(&id) else {
                statuses.push((id, None));
                continue;
            };
            let unknown = QueueSettings::default();
            let settings = settings.unwrap_or(&unknown);
            let status = cached.partition.status(txn, settings, now, limits)?;
            cached.partition.save(txn, self.shard);
            let window_len = cached.partition.window_len();
            self.window_len += window_len;
            self.window_len -= std::mem::replace(&mut cached.window_len, window_len);
            statuses.push((id, Some(status)));
        }
        Ok(statuses)
    }

    /// Removes a partition from the cache.
    fn uncache(&mut self, id: PartitionId) {
        if let Some(cached) = self.cached.remove(&id) {
            self.window_len -= cached.window_len;
        }
    }

    /// Evicts the least recently used partitions until the cache is within its limits.
    pub(crate) fn evict(&mut self, limits: &Limits) {
        while self.cached.len() > limits.cached_partitions
            || self.window_len > limits.window_entries_total
        {
            let oldest = self.cached.iter().min_by_key(|(_, cached)| cached.used_at);
            let Some((&id, _)) = oldest else {
                return;
            };
            self.uncache(id);
        }
    }
}
