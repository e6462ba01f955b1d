//! Decides whether an account may create another queue or topic.

use std::sync::Arc;

use squorum_store::{StateStore, StoreError, View};
use squorum_types::service::{NewResource, QuotaError, ResourceKind, ServiceError};
use squorum_types::{AccountId, Caller, Region};
use tokio::sync::OwnedMutexGuard;

use super::inventory::Inventory;
use super::regions::{CUSTOM_REGIONS_MAX, is_custom};
use super::{AccountQuotas, CREATION_LOCKS};
use crate::error::{failed_read, internal};

/// The quota rules that apply to a request to create a queue or topic.
#[derive(Debug)]
pub(crate) struct CreationRules {
    kind: ResourceKind,
    account: AccountId,
    region: Region,
    is_region_forbidden: bool,
    counts_custom_regions: bool,
    count_max: Option<usize>,
}

impl CreationRules {
    fn check(&self, meta: &impl View) -> Result<Option<QuotaError>, StoreError> {
        let (kind, account, region) = (self.kind, &self.account, self.region.clone());
        if self.is_region_forbidden {
            return Ok(Some(QuotaError::RegionNotAllowed { kind, region }));
        }
        let inventory = Inventory {
            meta,
            account,
            kind,
        };
        if self.counts_custom_regions
            && inventory.count_in(&region, 1)? == 0
            && inventory.has_too_many_custom_regions()?
        {
            let limit = CUSTOM_REGIONS_MAX;
            return Ok(Some(QuotaError::TooManyRegions {
                kind,
                region,
                limit,
            }));
        }
        Ok(match self.count_max {
            Some(limit) if inventory.count(limit)? >= limit => {
                Some(QuotaError::TooMany { kind, limit })
            }
            _ => None,
        })
    }
}

impl AccountQuotas {
    /// Acquires a lock that prevents an account from creating several queues or topics concurrently
    /// through this node.
    pub(crate) async fn lock_creations(&self, account: &AccountId) -> OwnedMutexGuard<()> {
        let index = account.as_str().parse().unwrap_or(0_u64) % CREATION_LOCKS as u64;
        let lock = Arc::clone(&self.creation_locks[index as usize]);
        lock.lock_owned().await
    }

    /// Checks `rules` against the local replica of the metadata, on a blocking thread.
    pub(crate) async fn check_creation(
        &self,
        store: &StateStore,
        rules: CreationRules,
    ) -> Result<(), ServiceError> {
        let store = store.clone();
        let checked = tokio::task::spawn_blocking(move || rules.check(&store)).await;
        let checked = checked.map_err(|error| internal(&error.to_string()))?;
        match checked.map_err(failed_read)? {
            Some(error) => Err(self.reject(error)),
            None => Ok(()),
        }
    }

    /// Returns the rules for creating `resource`, or `None` if no quota applies.
    pub(crate) fn creation_rules(
        &self,
        caller: &Caller,
        resource: NewResource<'_>,
    ) -> Option<CreationRules> {
        let (kind, count_max) = match resource {
            NewResource::Queue(_) => (ResourceKind::Queue, self.options.queues_max),
            NewResource::Topic { .. } => (ResourceKind::Topic, self.options.topics_max),
        };
        let allowed = &self.options.allowed_regions;
        let is_region_forbidden = !allowed.is_empty() && !allowed.contains(&caller.region);
        // A policy can restrict a caller to certain resource names, but the caller could still
        // create any number of resources by reusing those names in made-up regions. To prevent
        // that, we limit the number of custom regions. The limit applies only to users and roles.
        // Other callers can choose any name, so they can already create any number of resources in
        // a single region.
        let counts_custom_regions =
            allowed.is_empty() && caller.is_user_or_role() && is_custom(&caller.region);
        (is_region_forbidden || counts_custom_regions || count_max.is_some()).then(|| {
            CreationRules {
                kind,
                account: caller.account.clone(),
                region: caller.region.clone(),
                is_region_forbidden,
                counts_custom_regions,
                count_max,
            }
        })
    }
}
