//! Per-account quotas on regions, queues, topics and stored bytes.
//!
//! Each node enforces its own quota settings against its local replicas before it proposes a
//! command. A rejected request therefore has no effect, and quotas are not part of the replicated
//! state. A node that lacks some shards reads their stored bytes from other nodes.

mod cluster_usage;
mod creation;
mod inventory;
mod ledger;
mod meter;
mod refresh;
mod regions;
mod stored_bytes;

use std::sync::Arc;

use squorum_store::View;
use squorum_types::measure::Counter;
use squorum_types::service::{MoveTask, QueueInfo, QuotaError, ResourceKind, ServiceError};
use squorum_types::{AccountId, Region};
use tokio::sync::Mutex;

pub(crate) use self::cluster_usage::ClusterUsage;
pub(crate) use self::meter::Meter;
pub(crate) use self::refresh::REJECT_AGE_MAX;
pub(crate) use self::stored_bytes::{Reservation, StoredBytes};

/// Number of locks that serialize the creation of queues and topics. Each account maps to one lock.
const CREATION_LOCKS: usize = 16;

/// The quotas that apply to each account. A limit of `None` means unlimited.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct QuotaOptions {
    /// The regions in which queues and topics can be created. If the list is empty, all regions are
    /// allowed.
    pub allowed_regions: Vec<Region>,
    pub queues_max: Option<usize>,
    pub topics_max: Option<usize>,
    pub stored_bytes_max: Option<u64>,
}

/// Quota metrics for this node, including how many requests each quota has rejected and how much
/// storage each account uses.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct QuotaObservation {
    pub rejected_by_regions: u64,
    pub rejected_by_queues: u64,
    pub rejected_by_topics: u64,
    pub rejected_by_stored_bytes: u64,
    pub stored_bytes_max: Option<u64>,
    /// The stored bytes of the largest accounts. The list is empty unless a storage quota is
    /// configured.
    pub stored_bytes: Vec<(AccountId, u64)>,
}

#[derive(Debug)]
pub struct AccountQuotas {
    options: QuotaOptions,
    pub(crate) stored_bytes: Option<Arc<StoredBytes>>,
    creation_locks: [Arc<Mutex<()>>; CREATION_LOCKS],
    rejected_by_regions: Counter,
    rejected_by_queues: Counter,
    rejected_by_topics: Counter,
    rejected_by_stored_bytes: Counter,
}

impl AccountQuotas {
    pub(crate) fn new(options: QuotaOptions) -> AccountQuotas {
        AccountQuotas {
            stored_bytes: options.stored_bytes_max.map(StoredBytes::new),
            options,
            creation_locks: Default::default(),
            rejected_by_regions: Counter::new(),
            rejected_by_queues: Counter::new(),
            rejected_by_topics: Counter::new(),
            rejected_by_stored_bytes: Counter::new(),
        }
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
        reserved.map(Some).map_err(|error| self.reject(error))
    }

    /// Returns `true` if a move task has to pause. This happens when it moves messages to a
    /// different account and that account has reached its storage quota.
    pub(crate) fn pauses_move(&self, source: &QueueInfo, task: &MoveTask) -> bool {
        let destination = task.destination.as_ref();
        destination.is_some_and(|to| self.blocks_move(&source.account, &to.account))
    }

    /// Returns `true` if `to` is a different account that has reached its storage quota.
    pub fn blocks_move(&self, from: &AccountId, to: &AccountId) -> bool {
        let stored = self.stored_bytes.as_ref();
        stored.is_some_and(|stored| to != from && stored.is_full(to))
    }

    fn reject(&self, error: QuotaError) -> ServiceError {
        let counter = match &error {
            QuotaError::RegionNotAllowed { .. } | QuotaError::TooManyRegions { .. } => {
                &self.rejected_by_regions
            }
            QuotaError::TooMany { kind, .. } => match kind {
                ResourceKind::Queue => &self.rejected_by_queues,
                ResourceKind::Topic => &self.rejected_by_topics,
            },
            QuotaError::StoredBytes { .. } => &self.rejected_by_stored_bytes,
        };
        counter.increment();
        error.into()
    }

    pub(crate) fn observe(&self, meta: &impl View) -> QuotaObservation {
        let stored = self.stored_bytes.as_ref();
        QuotaObservation {
            rejected_by_regions: self.rejected_by_regions.get(),
            rejected_by_queues: self.rejected_by_queues.get(),
            rejected_by_topics: self.rejected_by_topics.get(),
            rejected_by_stored_bytes: self.rejected_by_stored_bytes.get(),
            stored_bytes_max: self.options.stored_bytes_max,
            stored_bytes: stored.map_or_else(Vec::new, |stored| stored.largest(meta)),
        }
    }
}
