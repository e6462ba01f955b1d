//! Per-account quotas on regions, queues, topics, stored bytes and metadata.
//!
//! Each node enforces its own quota settings against its local replicas before it proposes a
//! command. A rejected request therefore has no effect, and quotas are not part of the replicated
//! state. A node that lacks some shards reads their stored bytes from other nodes.

mod charges;
mod cluster_usage;
mod creation;
mod inventory;
mod ledger;
mod metadata;
mod meter;
mod refresh;
mod regions;
mod stored_bytes;

use std::cmp::Reverse;
use std::collections::BTreeMap;
use std::sync::{Arc, Weak};

use parking_lot::Mutex;
use squorum_meta::command::ChangeRecords;
use squorum_store::{StoreError, View};
use squorum_types::service::{
    Quota, QuotaError, QuotaKind, QuotaUsage, ResourceKind, ServiceError,
};
use squorum_types::{AccountId, Region};

pub(crate) use self::charges::{pair_bytes, queue_bytes};
pub use self::cluster_usage::ClusterUsage;
pub(crate) use self::metadata::{MetadataReservation, MetadataUsage};
pub(crate) use self::meter::Meter;
pub use self::refresh::REJECT_AGE_MAX;
pub(crate) use self::stored_bytes::Reservation;
pub use self::stored_bytes::StoredBytes;

/// Maximum number of accounts that are reported for each quota.
const OBSERVED_MAX: usize = 1_000;

#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct QuotaOptions {
    /// The regions in which queues and topics can be created. If the list is empty, all regions are
    /// allowed.
    pub allowed_regions: Vec<Region>,
    pub queues: Quota,
    pub topics: Quota,
    pub stored_bytes: Quota,
    pub metadata_bytes: Quota,
}

/// Quota metrics for this node, including how many requests each quota has rejected and how much
/// each account uses.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct QuotaObservation {
    pub rejected_by_regions: u64,
    pub rejected: BTreeMap<QuotaKind, u64>,
    /// The storage quota of the accounts that have no override.
    pub stored_bytes_max: Option<u64>,
    /// The stored bytes of the largest accounts. The list is empty unless a storage quota is
    /// configured.
    pub stored_bytes: Vec<(AccountId, u64)>,
    /// For each quota, the accounts that are closest to their limits.
    pub usage: Vec<QuotaUsage>,
}

#[derive(Debug)]
pub struct AccountQuotas {
    options: QuotaOptions,
    pub stored_bytes: Option<Arc<StoredBytes>>,
    /// This is `None` unless a quota depends on it.
    pub(crate) metadata: Option<Arc<MetadataUsage>>,
    /// The locks of the accounts that are creating queues or topics.
    creation_locks: Mutex<BTreeMap<AccountId, Weak<tokio::sync::Mutex<()>>>>,
    /// The number of rejections by each quota. The key is `None` for the rules on regions.
    rejected: Mutex<BTreeMap<Option<QuotaKind>, u64>>,
}

impl AccountQuotas {
    pub fn new(options: QuotaOptions) -> AccountQuotas {
        let stored = Some(&options.stored_bytes).filter(|it| it.is_set());
        let metadata = [&options.queues, &options.topics, &options.metadata_bytes];
        let has_metadata_quota = metadata.into_iter().any(Quota::is_set);
        AccountQuotas {
            stored_bytes: stored.cloned().map(StoredBytes::new),
            metadata: has_metadata_quota.then(Arc::default),
            options,
            creation_locks: Mutex::default(),
            rejected: Mutex::default(),
        }
    }

    pub(crate) fn limits_metadata(&self, account: &AccountId) -> bool {
        self.options.metadata_bytes.of(account).is_some()
    }

    /// Reserves quota for a change that adds `bytes` to an account's metadata.
    pub(crate) fn reserve_metadata(
        &self,
        account: &AccountId,
        bytes: i64,
    ) -> Result<Option<MetadataReservation>, QuotaError> {
        let Some(usage) = &self.metadata else {
            return Ok(None);
        };
        let reserved = usage.reserve(&self.options.metadata_bytes, account, bytes);
        reserved.map_err(|error| self.reject(error))
    }

    pub(crate) fn reserve_records(
        &self,
        meta: &impl View,
        change: &ChangeRecords,
    ) -> Result<Result<Vec<MetadataReservation>, QuotaError>, StoreError> {
        if !self.options.metadata_bytes.is_set() {
            return Ok(Ok(Vec::new()));
        }
        let growth = metadata::growth(meta, change)?.into_iter();
        let reserved = growth.map(|(account, it)| self.reserve_metadata(&account, it.bytes));
        Ok(reserved.filter_map(Result::transpose).collect())
    }

    /// Reserves space for messages that are about to be sent to an account's queues.
    pub(crate) async fn reserve(
        &self,
        meta: &impl View,
        account: &AccountId,
        bytes: usize,
    ) -> Result<Option<Reservation>, ServiceError> {
        let Some(stored) = &self.stored_bytes else {
            return Ok(None);
        };
        let reserved = stored.reserve(meta, account, bytes as u64).await;
        Ok(reserved.map_err(|error| self.reject(error))?)
    }

    /// Returns `true` if `to` is a different account that has reached its storage quota.
    pub(crate) fn blocks_move(&self, from: &AccountId, to: &AccountId) -> bool {
        let stored = self.stored_bytes.as_ref();
        stored.is_some_and(|stored| to != from && stored.is_full(to))
    }

    fn reject(&self, error: QuotaError) -> QuotaError {
        let kind = match &error {
            QuotaError::RegionNotAllowed { .. } | QuotaError::TooManyRegions { .. } => None,
            QuotaError::TooMany { kind, .. } => Some(match kind {
                ResourceKind::Queue => QuotaKind::Queues,
                ResourceKind::Topic => QuotaKind::Topics,
            }),
            QuotaError::StoredBytes { .. } => Some(QuotaKind::StoredBytes),
            QuotaError::Metadata { .. } => Some(QuotaKind::MetadataBytes),
        };
        *self.rejected.lock().entry(kind).or_default() += 1;
        error
    }

    pub fn observe(&self, meta: &impl View) -> QuotaObservation {
        let (options, stored) = (&self.options, self.stored_bytes.as_ref());
        let mut stored = stored.map_or_else(Vec::new, |stored| stored.by_account(meta));
        let defined = self
            .metadata
            .as_ref()
            .map(|it| it.all())
            .unwrap_or_default();
        let column = |field: fn(&charges::Usage) -> i64| {
            let accounts = defined.iter();
            Vec::from_iter(
                accounts.map(|(account, it)| (account.clone(), field(it).unsigned_abs())),
            )
        };
        let usage = [
            fullest(QuotaKind::Queues, &options.queues, &column(|it| it.queues)),
            fullest(QuotaKind::Topics, &options.topics, &column(|it| it.topics)),
            fullest(QuotaKind::StoredBytes, &options.stored_bytes, &stored),
            fullest(
                QuotaKind::MetadataBytes,
                &options.metadata_bytes,
                &column(|it| it.bytes),
            ),
        ];
        stored.sort_by_key(|(_, bytes)| Reverse(*bytes));
        stored.truncate(OBSERVED_MAX);
        let rejected = self.rejected.lock().clone();
        QuotaObservation {
            rejected_by_regions: rejected.get(&None).copied().unwrap_or(0),
            rejected: (rejected.into_iter())
                .filter_map(|(kind, count)| Some((kind?, count)))
                .collect(),
            stored_bytes_max: options.stored_bytes.default,
            stored_bytes: stored,
            usage: usage.concat(),
        }
    }
}

fn fullest(kind: QuotaKind, quota: &Quota, accounts: &[(AccountId, u64)]) -> Vec<QuotaUsage> {
    let limited = accounts.iter().filter_map(|(account, used)| {
        Some(QuotaUsage {
            kind,
            subject: account.to_string(),
            used: *used,
            limit: quota.of(account)?,
        })
    });
    let mut usage = Vec::from_iter(limited);
    usage.sort_by_key(|it| Reverse(it.percent()));
    usage.truncate(OBSERVED_MAX);
    usage
}
