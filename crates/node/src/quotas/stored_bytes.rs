//! Enforces the quota on the number of bytes that an account stores.

use std::cmp::Reverse;
use std::collections::BTreeMap;
use std::sync::Arc;

use parking_lot::{Mutex, MutexGuard};
use squorum_meta::read;
use squorum_store::View;
use squorum_types::AccountId;
use squorum_types::service::QuotaError;

use super::ledger::{Ledger, add};

/// Maximum number of accounts that are reported in metrics.
const OBSERVED_MAX: usize = 1_000;

#[derive(Debug)]
pub(crate) struct StoredBytes {
    bytes_max: u64,
    pub(super) ledger: Mutex<Ledger>,
    /// For each account, the total size of the sends that this node has accepted but not yet
    /// completed. To avoid deadlock, always lock `ledger` before this field.
    reserved: Mutex<BTreeMap<AccountId, i64>>,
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
    pub(super) fn new(bytes_max: u64) -> Arc<StoredBytes> {
        Arc::new(StoredBytes {
            bytes_max,
            ledger: Mutex::default(),
            reserved: Mutex::default(),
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

    pub(super) fn reserve(
        self: &Arc<Self>,
        meta: &impl View,
        account: &AccountId,
        bytes: u64,
    ) -> Result<Reservation, QuotaError> {
        let (ledger, mut reserved) = (self.lock_ledger(meta), self.reserved.lock());
        let pending = reserved.get(account).map_or(0, |sum| sum.unsigned_abs());
        let account = account.clone();
        if ledger.bytes_of(&account) + pending + bytes > self.bytes_max {
            let limit_mib = self.bytes_max >> 20;
            return Err(QuotaError::StoredBytes { account, limit_mib });
        }
        add(&mut reserved, &account, bytes as i64);
        Ok(Reservation {
            stored: Arc::clone(self),
            account,
            bytes: bytes as i64,
        })
    }

    pub(crate) fn forget_owners(&self) {
        self.ledger.lock().forget_owners();
    }

    /// Returns `true` if the account has reached its storage quota.
    pub(crate) fn is_full(&self, account: &AccountId) -> bool {
        self.ledger.lock().bytes_of(account) >= self.bytes_max
    }

    pub(super) fn largest(&self, meta: &impl View) -> Vec<(AccountId, u64)> {
        let mut accounts: Vec<_> = self.lock_ledger(meta).accounts().collect();
        accounts.sort_by_key(|(_, bytes)| Reverse(*bytes));
        accounts.truncate(OBSERVED_MAX);
        accounts
    }
}

impl Drop for Reservation {
    fn drop(&mut self) {
        add(&mut self.stored.reserved.lock(), &self.account, -self.bytes);
    }
}
