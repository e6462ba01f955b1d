//! Enforces the quota on the number of bytes that an account stores.

use std::collections::BTreeMap;
use std::sync::Arc;

use parking_lot::{Mutex, MutexGuard};
use squorum_meta::read;
use squorum_proto::gateway::AccountBytes;
use squorum_store::View;
use squorum_types::service::{Quota, QuotaError};
use squorum_types::{AccountId, ShardId};
use tokio::sync::Notify;

use super::cluster_usage::ClusterUsage;
use super::ledger::{Ledger, add};
use super::refresh::{ADMIT_AGE_MAX, REJECT_AGE_MAX};

#[derive(Debug)]
pub struct StoredBytes {
    quota: Quota,
    pub(super) ledger: Mutex<Ledger>,
    /// For each account, the total size of the sends that this node has accepted but not yet
    /// completed. To avoid deadlock, always lock `ledger` before this field.
    reserved: Mutex<BTreeMap<AccountId, i64>>,
    /// The usage of all shards, or `None` if the ledger covers them all. This lock is taken last.
    pub cluster: Mutex<Option<ClusterUsage>>,
    /// Notified to request a refresh of `cluster`, and after each refresh.
    pub wanted: Notify,
    pub refreshed: Notify,
    /// Held during the initial scan of a shard, so that only one shard is scanned at a time.
    pub(super) scan_lock: Arc<tokio::sync::Mutex<()>>,
}

/// A guard that counts a pending send against the account's quota until it is dropped.
#[derive(Debug)]
pub(crate) struct Reservation {
    stored: Arc<StoredBytes>,
    account: AccountId,
    bytes: i64,
}

impl StoredBytes {
    pub fn new(quota: Quota) -> Arc<StoredBytes> {
        Arc::new(StoredBytes {
            quota,
            ledger: Mutex::default(),
            reserved: Mutex::default(),
            cluster: Mutex::default(),
            wanted: Notify::new(),
            refreshed: Notify::new(),
            scan_lock: Arc::default(),
        })
    }

    /// Locks the storage totals, after first looking up the owner of any partition whose account is
    /// still unknown. A lookup that fails is retried on the next call.
    pub(super) fn lock_ledger(&self, meta: &impl View) -> MutexGuard<'_, Ledger> {
        let mut ledger = self.ledger.lock();
        ledger.assign(|queue| Some(read::queue(meta, queue).ok()??.info.account));
        ledger
    }

    fn bytes_of(&self, ledger: &Ledger, account: &AccountId) -> u64 {
        match &*self.cluster.lock() {
            Some(cluster) => cluster.bytes_of(account),
            None => ledger.bytes_of(account),
        }
    }

    pub(super) async fn reserve(
        self: &Arc<Self>,
        meta: &impl View,
        account: &AccountId,
        bytes: u64,
    ) -> Result<Option<Reservation>, QuotaError> {
        let Some(bytes_max) = self.quota.of(account) else {
            return Ok(None);
        };
        if !self.is_older_than(ADMIT_AGE_MAX)
            && let Ok(reservation) = self.try_reserve(meta, account, bytes, bytes_max)
        {
            return Ok(Some(reservation));
        }
        // Box the future so that this rare path does not increase the size of every request future.
        Box::pin(self.refresh(REJECT_AGE_MAX)).await;
        self.try_reserve(meta, account, bytes, bytes_max).map(Some)
    }

    fn try_reserve(
        self: &Arc<Self>,
        meta: &impl View,
        account: &AccountId,
        bytes: u64,
        bytes_max: u64,
    ) -> Result<Reservation, QuotaError> {
        let (ledger, mut reserved) = (self.lock_ledger(meta), self.reserved.lock());
        let pending = reserved.get(account).map_or(0, |sum| sum.unsigned_abs());
        let account = account.clone();
        if self
            .bytes_of(&ledger, &account)
            .saturating_add(pending + bytes)
            > bytes_max
        {
            let limit_mib = bytes_max >> 20;
            return Err(QuotaError::StoredBytes { account, limit_mib });
        }
        add(&mut reserved, &account, bytes as i64);
        Ok(Reservation {
            stored: Arc::clone(self),
            account,
            bytes: bytes as i64,
        })
    }

    pub fn forget_owners(&self) {
        self.ledger.lock().forget_owners();
        if let Some(cluster) = &mut *self.cluster.lock() {
            *cluster = ClusterUsage::default();
        }
    }

    /// Returns the bytes that each account stores in the local replica of `shard`.
    pub(crate) fn in_shard(&self, meta: &impl View, shard: ShardId) -> Vec<AccountBytes> {
        let ledger = self.lock_ledger(meta);
        let accounts = ledger
            .accounts_in(shard)
            .map(|(account, bytes)| AccountBytes {
                account: account.as_str().to_owned(),
                bytes,
            });
        accounts.collect()
    }

    /// Returns `true` if the account has reached its storage quota.
    pub(crate) fn is_full(&self, account: &AccountId) -> bool {
        // The caller cannot wait, so the refresh that this may request serves its next call.
        self.is_older_than(ADMIT_AGE_MAX);
        let bytes = self.bytes_of(&self.ledger.lock(), account);
        self.quota.of(account).is_some_and(|limit| bytes >= limit)
    }

    pub(super) fn by_account(&self, meta: &impl View) -> Vec<(AccountId, u64)> {
        let cluster = self.cluster.lock().as_ref().map(|it| it.totals.clone());
        match cluster {
            Some(totals) => totals.into_iter().collect(),
            None => self.lock_ledger(meta).accounts().collect(),
        }
    }
}

impl Drop for Reservation {
    fn drop(&mut self) {
        let mut reserved = self.stored.reserved.lock();
        add(&mut reserved, &self.account, -self.bytes);
        if let Some(cluster) = &mut *self.stored.cluster.lock() {
            cluster.record_send(&self.account, self.bytes);
        }
    }
}
