//! Decides whether an account may create another queue or topic.

use std::sync::{Arc, Weak};

use squorum_store::{StateStore, StoreError, View};
use squorum_types::service::{NewResource, QuotaError, ResourceKind, ServiceError};
use squorum_types::{AccountId, Caller, Region};
use tokio::sync::OwnedMutexGuard;

use super::AccountQuotas;
use super::inventory::Inventory;
use super::regions::{CUSTOM_REGIONS_MAX, is_custom};
use crate::error::{failed_read, internal};

/// The quota rules that apply to a request to create a queue or topic.
#[derive(Debug)]
pub(crate) struct CreationRules {
    kind: ResourceKind,
    account: AccountId,
    region: Region,
    is_region_forbidden: bool,
    counts_custom_regions: bool,
    count_max: Option<u64>,
}

impl CreationRules {
    /// `count` is the number of resources of this kind that the account has.
    fn check(&self, meta: &impl View, count: u64) -> Result<Option<QuotaError>, StoreError> {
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
            && !inventory.uses(&region)?
            && inventory.has_too_many_custom_regions()?
        {
            let limit = CUSTOM_REGIONS_MAX;
            return Ok(Some(QuotaError::TooManyRegions {
                kind,
                region,
                limit,
            }));
        }
        let reached = self.count_max.filter(|limit| count >= *limit);
        Ok(reached.map(|limit| QuotaError::TooMany { kind, limit }))
    }
}

impl AccountQuotas {
    /// Acquires a lock that prevents an account from creating several queues or topics concurrently
    /// through this node.
    pub(crate) async fn lock_creations(&self, account: &AccountId) -> OwnedMutexGuard<()> {
        let lock = {
            let mut locks = self.creation_locks.lock();
            locks.retain(|_, lock| lock.strong_count() > 0);
            let lock = locks
                .get(account)
                .and_then(Weak::upgrade)
                .unwrap_or_default();
            locks.insert(account.clone(), Arc::downgrade(&lock));
            lock
        };
        lock.lock_owned().await
    }

    /// Checks `rules` against the local replica of the metadata, on a blocking thread.
    pub(crate) async fn check_creation(
        &self,
        store: &StateStore,
        rules: CreationRules,
    ) -> Result<(), ServiceError> {
        let store = store.clone();
        let usage = self.metadata.as_ref().map(|it| it.of(&rules.account));
        let count = usage.map_or(0, |usage| match rules.kind {
            ResourceKind::Queue => usage.queues.unsigned_abs(),
            ResourceKind::Topic => usage.topics.unsigned_abs(),
        });
        let checked = tokio::task::spawn_blocking(move || rules.check(&store, count)).await;
        let checked = checked.map_err(|error| internal(&error.to_string()))?;
        match checked.map_err(failed_read)? {
            Some(error) => Err(self.reject(error).into()),
            None => Ok(()),
        }
    }

    /// Returns the rules for creating `resource`, or `None` if no quota applies.
    pub(crate) fn creation_rules(
        &self,
        caller: &Caller,
        resource: NewResource<'_>,
    ) -> Option<CreationRules> {
        let (kind, quota) = match resource {
            NewResource::Queue(_) => (ResourceKind::Queue, &self.options.queues),
            NewResource::Topic { .. } => (ResourceKind::Topic, &self.options.topics),
        };
        let count_max = quota.of(&caller.account);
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
