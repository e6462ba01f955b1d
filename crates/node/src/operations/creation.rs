//! Admits new queues and topics under the account quotas, and chooses their shards.

use std::sync::Arc;

use async_trait::async_trait;
use squorum_meta::plan::{self, OpenShards};
use squorum_meta::{Placement, QueueKey, read};
use squorum_topics::records;
use squorum_types::service::{CreationPermit, NewResource, Quotas, ServiceError};
use squorum_types::{Caller, GroupId, QueueAttributes, QueueName, ShardId};
use tokio::time::timeout;

use crate::error::failed_read;
use crate::operations::Gateway;
use crate::quotas::{MetadataReservation, REJECT_AGE_MAX};

/// The partitions of a queue that is being created. Keep this until the queue has been created.
pub(super) struct NewPartitions {
    pub(super) count: u16,
    /// The shard of each partition.
    pub(super) shards: Vec<ShardId>,
    _creation: Arc<()>,
}

impl Gateway {
    pub(super) fn new_partitions(
        &self,
        name: &QueueName,
        attributes: &QueueAttributes,
    ) -> Result<NewPartitions, ServiceError> {
        let membership = self.node.membership.get();
        let node_count = u16::try_from(membership.active().count()).unwrap_or(u16::MAX);
        let (factor, cores) = (membership.placement.factor(), self.limits.cores);
        let count = match name.is_internal() {
            true => 1,
            false => plan::partition_count(attributes, factor, node_count, cores),
        };
        let concurrent = Arc::strong_count(&self.creations) as u64 - 1;
        let creation = Arc::clone(&self.creations);
        // This predicts the queue's ID, which determines where its partitions start.
        let next_id = read::next_queue_id(&self.node.store).map_err(failed_read)?;
        let open = self.open_shards(&membership.placement);
        let shards = open.choose(&[], count, next_id.0 + concurrent);
        Ok(NewPartitions {
            count: (shards.len() as u16).max(1),
            shards,
            _creation: creation,
        })
    }

    pub(super) fn choose_topic_shard(&self, topic_id: u128) -> Option<ShardId> {
        let membership = self.node.membership.get();
        let open = self.open_shards(&membership.placement);
        open.choose(&[], 1, topic_id as u64).pop()
    }

    fn open_shards<'a>(&self, placement: &'a Placement) -> OpenShards<'a> {
        let is_available = |shard| self.node.view.is_group_available(GroupId::for_shard(shard));
        OpenShards::new(placement, is_available)
    }

    async fn creation_permit(
        &self,
        caller: &Caller,
        resource: NewResource<'_>,
    ) -> Result<CreationPermit, ServiceError> {
        let Some(rules) = self.node.quotas.creation_rules(caller, resource) else {
            return Ok(CreationPermit::default());
        };
        self.node.meta.catch_up().await?;
        // Many applications create their queues every time they start. Check before taking the lock,
        // so that those requests do not have to wait for it.
        if self.exists(caller, resource)? {
            return Ok(CreationPermit::default());
        }
        let guard = timeout(
            self.time_limits().request(),
            self.node.quotas.lock_creations(&caller.account),
        )
        .await;
        let guard = guard.map_err(|_| ServiceError::Throttled)?;
        if self.exists(caller, resource)? {
            return Ok(CreationPermit::default());
        }
        let store = &self.node.store;
        self.node.quotas.check_creation(store, rules).await?;
        Ok(CreationPermit::holding(guard))
    }

    /// Reserves metadata quota for a queue, unless it already exists or is a delivery queue.
    pub(super) async fn reserve_queue(
        &self,
        caller: &Caller,
        name: &QueueName,
        bytes: usize,
    ) -> Result<Option<MetadataReservation>, ServiceError> {
        if name.is_internal() || !self.node.quotas.limits_metadata(&caller.account) {
            return Ok(None);
        }
        self.node.meta.catch_up().await?;
        match self.exists(caller, NewResource::Queue(name))? {
            true => Ok(None),
            false => Ok(self
                .node
                .quotas
                .reserve_metadata(&caller.account, bytes as i64)?),
        }
    }

    fn exists(&self, caller: &Caller, resource: NewResource<'_>) -> Result<bool, ServiceError> {
        match resource {
            NewResource::Queue(name) => {
                let key = QueueKey {
                    account: caller.account.clone(),
                    region: caller.region.clone(),
                    name: name.clone(),
                };
                Ok(self.node.meta.find_locally(&key)?.is_some())
            }
            NewResource::Topic { arn } => {
                let row = read::record(&self.node.store, records::topic(arn).as_bytes());
                Ok(row.map_err(failed_read)?.is_some())
            }
        }
    }

    /// Brings the stored bytes of the accounts up to date, if a storage quota is configured.
    pub async fn refresh_quotas(&self) {
        if let Some(stored) = &self.node.quotas.stored_bytes {
            stored.refresh(REJECT_AGE_MAX).await;
        }
    }
}

#[async_trait]
impl Quotas for Gateway {
    async fn admit_creation(
        &self,
        caller: &Caller,
        resource: NewResource<'_>,
    ) -> Result<CreationPermit, ServiceError> {
        Box::pin(self.creation_permit(caller, resource)).await
    }
}
