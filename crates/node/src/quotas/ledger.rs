//! Tracks how many bytes each partition stores, and totals them by account.

use std::collections::{BTreeMap, BTreeSet};

use squorum_queue::{Generation, SizeChange};
use squorum_types::{AccountId, PartitionId, QueueId, ShardId};

/// Maximum number of partitions for which one call to [`Ledger::assign`] looks up the owning
/// account.
const LOOKUPS_MAX: usize = 256;

/// A running count of the bytes that each partition and each account stores.
///
/// The totals are signed because a deletion can be recorded before the initial scan has counted the
/// deleted message.
#[derive(Debug, Default)]
pub(super) struct Ledger {
    partitions: BTreeMap<PartitionId, Entry>,
    /// The non-empty partitions whose account is not known yet. Shards do not store account IDs,
    /// and the local replica of the metadata may not contain the queue yet.
    unassigned: BTreeSet<PartitionId>,
    totals: Totals,
    /// The number of the meter that is responsible for each shard.
    pub(super) meters: BTreeMap<ShardId, u64>,
}

/// The total for each account. Accounts whose total is zero are omitted.
#[derive(Debug, Default)]
struct Totals {
    accounts: BTreeMap<AccountId, i64>,
    by_shard: BTreeMap<ShardId, BTreeMap<AccountId, i64>>,
}

impl Totals {
    fn add(&mut self, shard: ShardId, account: &AccountId, bytes: i64) {
        add(&mut self.accounts, account, bytes);
        add(self.by_shard.entry(shard).or_default(), account, bytes);
    }
}

#[derive(Debug)]
struct Entry {
    shard: ShardId,
    generation: u32,
    owner: Option<AccountId>,
    bytes: i64,
}

/// Adds `bytes` to an account's total, and removes the entry if the total becomes zero.
pub(super) fn add(sums: &mut BTreeMap<AccountId, i64>, account: &AccountId, bytes: i64) {
    match sums.get_mut(account) {
        Some(sum) if *sum + bytes == 0 => drop(sums.remove(account)),
        Some(sum) => *sum += bytes,
        None if bytes != 0 => drop(sums.insert(account.clone(), bytes)),
        None => {}
    }
}

impl Ledger {
    pub(super) fn record(&mut self, shard: ShardId, change: SizeChange) {
        match change {
            SizeChange::Current(Generation { partition, number }) => {
                let known = self.partitions.get(&partition);
                if known.is_none_or(|known| known.generation != number) {
                    self.remove(partition);
                    let entry = Entry {
                        shard,
                        generation: number,
                        owner: None,
                        bytes: 0,
                    };
                    self.partitions.insert(partition, entry);
                }
            }
            SizeChange::Dropped(partition) => self.remove(partition),
            SizeChange::Bytes(Generation { partition, number }, bytes) => {
                let entry = self.partitions.get_mut(&partition);
                let Some(entry) = entry.filter(|entry| entry.generation == number) else {
                    return;
                };
                entry.bytes += bytes;
                match &entry.owner {
                    Some(owner) => self.totals.add(shard, owner, bytes),
                    None => drop(self.unassigned.insert(partition)),
                }
            }
        }
    }

    pub(super) fn forget_shard(&mut self, shard: ShardId) {
        let partitions = self.partitions.iter().filter(|(_, it)| it.shard == shard);
        for partition in Vec::from_iter(partitions.map(|(partition, _)| *partition)) {
            self.remove(partition);
        }
    }

    /// Forgets which account each partition belongs to, so that it is looked up again.
    pub(crate) fn forget_owners(&mut self) {
        self.totals = Totals::default();
        for (partition, entry) in &mut self.partitions {
            entry.owner = None;
            self.unassigned.insert(*partition);
        }
    }

    fn remove(&mut self, partition: PartitionId) {
        self.unassigned.remove(&partition);
        if let Some(entry) = self.partitions.remove(&partition)
            && let Some(owner) = &entry.owner
        {
            self.totals.add(entry.shard, owner, -entry.bytes);
        }
    }

    /// Looks up the owning account of each partition whose owner is not known yet, and adds the
    /// partition's bytes to that account's total.
    pub(super) fn assign(&mut self, owner_of: impl Fn(QueueId) -> Option<AccountId>) {
        for partition in Vec::from_iter(self.unassigned.iter().take(LOOKUPS_MAX).copied()) {
            if let Some(entry) = self.partitions.get_mut(&partition)
                && let Some(owner) = owner_of(partition.queue)
            {
                self.totals.add(entry.shard, &owner, entry.bytes);
                entry.owner = Some(owner);
                self.unassigned.remove(&partition);
            }
        }
    }

    pub(super) fn bytes_of(&self, account: &AccountId) -> u64 {
        let sum = self.totals.accounts.get(account).copied().unwrap_or(0);
        u64::try_from(sum).unwrap_or(0)
    }

    pub(super) fn accounts(&self) -> impl Iterator<Item = (AccountId, u64)> {
        self.totals.accounts.iter().filter_map(positive)
    }

    pub(super) fn accounts_in(&self, shard: ShardId) -> impl Iterator<Item = (AccountId, u64)> {
        let accounts = self.totals.by_shard.get(&shard).into_iter().flatten();
        accounts.filter_map(positive)
    }
}

fn positive((account, sum): (&AccountId, &i64)) -> Option<(AccountId, u64)> {
    Some((account.clone(), u64::try_from(*sum).ok()?))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn generation(queue: u64, number: u32) -> Generation {
        let partition = PartitionId {
            queue: QueueId(queue),
            index: 0,
        };
        Generation { partition, number }
    }

    fn after(ledger: &mut Ledger, changes: &[SizeChange]) -> u64 {
        for change in changes {
            ledger.record(ShardId(0), *change);
        }
        ledger.assign(|_| Some(AccountId::default()));
        ledger.bytes_of(&AccountId::default())
    }

    #[test]
    fn a_purge_frees_its_bytes_once() {
        use SizeChange::{Bytes, Current, Dropped};
        let (old, new, other) = (generation(1, 0), generation(1, 1), generation(2, 0));
        let ledger = &mut Ledger::default();
        let sends = [
            Current(old),
            Bytes(old, 70),
            Current(other),
            Bytes(other, 5),
        ];
        assert_eq!(after(ledger, &sends), 75);
        assert_eq!(after(ledger, &[Current(old), Bytes(old, -10)]), 65);
        assert_eq!(after(ledger, &[Current(new), Bytes(new, 3)]), 8);
        assert_eq!(
            after(ledger, &[Bytes(old, -60)]),
            8,
            "cleaning up purged messages must not change the total"
        );
        assert_eq!(after(ledger, &[Dropped(new.partition), Bytes(new, -3)]), 5);
        let in_shard = |id| Vec::from_iter(ledger.accounts_in(ShardId(id)).map(|(_, it)| it));
        assert_eq!((in_shard(0), in_shard(1)), (vec![5], vec![]));
        ledger.forget_shard(ShardId(0));
        assert!(ledger.partitions.is_empty() && ledger.totals.accounts.is_empty());
    }

    #[test]
    fn bytes_are_counted_once_their_owner_is_known() {
        let (mut ledger, first) = (Ledger::default(), generation(1, 0));
        ledger.record(ShardId(0), SizeChange::Current(first));
        ledger.record(ShardId(0), SizeChange::Bytes(first, 9));
        ledger.assign(|_| None);
        assert_eq!(ledger.accounts().count(), 0);
        assert_eq!(after(&mut ledger, &[]), 9);
    }
}
