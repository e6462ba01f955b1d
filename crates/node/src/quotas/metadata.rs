//! Totals the queues, topics and metadata bytes of each account, and enforces the metadata quota.
//!
//! The totals are computed from the local replica when it is opened, and then follow its writes.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use parking_lot::Mutex;
use squorum_meta::command::ChangeRecords;
use squorum_meta::key_range;
use squorum_meta::read::Definition;
use squorum_store::{Cursor, Overlay, StateStore, StoreError, View};
use squorum_types::AccountId;
use squorum_types::service::{Quota, QuotaError};

use super::charges::{self, Charge, Usage};

/// A user or a role may grow by this much even if the quota is full, so that a key can always be
/// replaced and access can always be denied.
const IDENTITY_GROWTH_BYTES: i64 = 512;

#[derive(Debug, Default)]
pub(crate) struct MetadataUsage {
    /// Accounts that use nothing are omitted.
    accounts: Mutex<BTreeMap<AccountId, Usage>>,
    /// The growth of the changes that this node has proposed but not yet applied.
    reserved: Mutex<BTreeMap<AccountId, Usage>>,
}

/// A guard that counts a change against its account's quota until the change has been applied.
#[derive(Debug)]
pub(crate) struct MetadataReservation(Arc<MetadataUsage>, Charge);

fn add(accounts: &mut BTreeMap<AccountId, Usage>, (account, change): &Charge, sign: i64) {
    let usage = accounts.entry(account.clone()).or_default();
    usage.queues += sign * change.queues;
    usage.topics += sign * change.topics;
    usage.bytes += sign * change.bytes;
    if *usage == Usage::default() {
        accounts.remove(account);
    }
}

impl MetadataUsage {
    pub(crate) fn load(&self, store: &StateStore) -> Result<(), StoreError> {
        let (range, mut totals) = (key_range(), BTreeMap::new());
        let (mut cursor, mut items) = (store.scan(&range.start..&range.end)?, BTreeSet::new());
        while let Some((key, _)) = cursor.next()? {
            items.extend(Definition::of_row(key));
        }
        for item in &items {
            if let Some(charge) = charges::stored(store, item)? {
                add(&mut totals, &charge, 1);
            }
        }
        *self.accounts.lock() = totals;
        Ok(())
    }

    /// Records the writes of a transaction that is about to be committed.
    pub(crate) fn record(&self, txn: &Overlay<'_, StateStore>) -> Result<(), StoreError> {
        let items = txn.writes().filter_map(|it| Definition::of_row(&it.key));
        for item in BTreeSet::from_iter(items) {
            let before = charges::stored(txn.base(), &item)?;
            let after = charges::stored(txn, &item)?;
            let mut accounts = self.accounts.lock();
            before.iter().for_each(|it| add(&mut accounts, it, -1));
            after.iter().for_each(|it| add(&mut accounts, it, 1));
        }
        Ok(())
    }

    pub(super) fn of(&self, account: &AccountId) -> Usage {
        let accounts = self.accounts.lock();
        accounts.get(account).copied().unwrap_or_default()
    }

    pub(super) fn all(&self) -> BTreeMap<AccountId, Usage> {
        self.accounts.lock().clone()
    }

    pub(super) fn reserve(
        self: &Arc<Self>,
        quota: &Quota,
        account: &AccountId,
        bytes: i64,
    ) -> Result<Option<MetadataReservation>, QuotaError> {
        let Some(limit) = quota.of(account).filter(|_| bytes > 0) else {
            return Ok(None);
        };
        // Lock first, so that a change cannot move from `reserved` to `accounts` between the reads.
        let mut reserved = self.reserved.lock();
        let stored = self.of(account).bytes;
        let pending = reserved.get(account).map_or(0, |it| it.bytes);
        let account = account.clone();
        if (stored + pending + bytes).unsigned_abs() > limit {
            let limit_mib = limit >> 20;
            return Err(QuotaError::Metadata { account, limit_mib });
        }
        let usage = Usage {
            bytes,
            ..Usage::default()
        };
        let charge = (account, usage);
        add(&mut reserved, &charge, 1);
        Ok(Some(MetadataReservation(Arc::clone(self), charge)))
    }
}

impl Drop for MetadataReservation {
    fn drop(&mut self) {
        add(&mut self.0.reserved.lock(), &self.1, -1);
    }
}

/// Returns the number of bytes that a change adds to each account that it affects.
pub(super) fn growth(
    view: &impl View,
    change: &ChangeRecords,
) -> Result<BTreeMap<AccountId, Usage>, StoreError> {
    let mut growth = BTreeMap::new();
    let puts = change.puts.iter().map(|(key, value)| (key, Some(value)));
    for (key, value) in puts.chain(change.deletes.iter().map(|key| (key, None))) {
        let before = charges::stored(view, &Definition::Record(key.clone()))?;
        let after = value.and_then(|value| charges::of_record(key, value.clone()));
        let is_slight = matches!((&before, &after), (Some((_, old)), Some((_, new)))
            if new.bytes - old.bytes <= IDENTITY_GROWTH_BYTES);
        if !(is_slight && charges::is_identity(key)) {
            before.iter().for_each(|it| add(&mut growth, it, -1));
            after.iter().for_each(|it| add(&mut growth, it, 1));
        }
    }
    Ok(growth)
}
