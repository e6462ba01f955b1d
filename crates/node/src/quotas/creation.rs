//! Decides whether an account may create another queue or topic.

use std::sync::Arc;

use squorum_meta::{QueueKey, read};
use squorum_store::{Store, StoreError, View};
use squorum_topics::records;
use squorum_types::service::{CreationPermit, NewResource, QuotaError, ResourceKind, ServiceError};
use squorum_types::{AccountId, Caller, Region};
use tokio::time::timeout;

use super::inventory::Inventory;
use super::regions::{CUSTOM_REGIONS_MAX, is_custom};
use super::{AccountQuotas, CREATION_LOCKS};
use crate::error::{failed_read, internal};
use crate::proposals::{HOLD, MetaHandle};

/// The rules that apply to one creation.
#[derive(Debug)]
struct Rules {
    kind: ResourceKind,
    account: AccountId,
    region: Region,
    is_region_forbidden: bool,
    counts_custom_regions: bool,
    count_max: Option<usize>,
}

impl Rules {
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
    pub(crate) async fn admit_creation<S: Store>(
        &self,
        meta: &MetaHandle<S>,
        store: &S,
        caller: &Caller,
        resource: NewResource<'_>,
    ) -> Result<CreationPermit, ServiceError> {
        let Some(rules) = self.rules(caller, resource) else {
            return Ok(CreationPermit::default());
        };
        meta.catch_up().await?;
        // Many applications create their queues at every start. They do not wait for the lock.
        if exists(meta, store, caller, resource)? {
            return Ok(CreationPermit::default());
        }
        let index = caller.account.as_str().parse().unwrap_or(0_u64) % CREATION_LOCKS as u64;
        let lock = Arc::clone(&self.creation_locks[index as usize]).lock_owned();
        let guard = timeout(HOLD, lock).await;
        let guard = guard.map_err(|_| ServiceError::Throttled)?;
        if exists(meta, store, caller, resource)? {
            return Ok(CreationPermit::default());
        }
        let store = store.clone();
        let checked = tokio::task::spawn_blocking(move || rules.check(&store)).await;
        let checked = checked.map_err(|error| internal(&error.to_string()))?;
        match checked.map_err(failed_read)? {
            Some(error) => Err(self.reject(error)),
            None => Ok(CreationPermit::holding(guard)),
        }
    }

    /// Returns `None` if no quota applies.
    fn rules(&self, caller: &Caller, resource: NewResource<'_>) -> Option<Rules> {
        let (kind, count_max) = match resource {
            NewResource::Queue(_) => (ResourceKind::Queue, self.options.queues_max),
            NewResource::Topic { .. } => (ResourceKind::Topic, self.options.topics_max),
        };
        let allowed = &self.options.allowed_regions;
        let is_region_forbidden = !allowed.is_empty() && !allowed.contains(&caller.region);
        // Only a policy can restrict a caller to certain names. Any other caller can already create
        // as many resources as it likes in one region.
        let counts_custom_regions =
            allowed.is_empty() && caller.is_user_or_role() && is_custom(&caller.region);
        (is_region_forbidden || counts_custom_regions || count_max.is_some()).then(|| Rules {
            kind,
            account: caller.account.clone(),
            region: caller.region.clone(),
            is_region_forbidden,
            counts_custom_regions,
            count_max,
        })
    }
}

fn exists<S: Store>(
    meta: &MetaHandle<S>,
    store: &S,
    caller: &Caller,
    resource: NewResource<'_>,
) -> Result<bool, ServiceError> {
    match resource {
        NewResource::Queue(name) => {
            let key = QueueKey {
                account: caller.account.clone(),
                region: caller.region.clone(),
                name: name.clone(),
            };
            Ok(meta.find_locally(&key)?.is_some())
        }
        NewResource::Topic { arn } => {
            let row = read::identity(store, records::topic(arn).as_bytes());
            Ok(row.map_err(failed_read)?.is_some())
        }
    }
}
