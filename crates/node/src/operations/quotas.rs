//! Enforces the account quotas before a queue or topic is created.

use async_trait::async_trait;
use squorum_meta::{QueueKey, read};
use squorum_topics::records;
use squorum_types::Caller;
use squorum_types::service::{CreationPermit, NewResource, Quotas, ServiceError};
use tokio::time::timeout;

use crate::error::failed_read;
use crate::operations::Gateway;
use crate::proposals::PROPOSAL_TIMEOUT;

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

impl Gateway {
    async fn creation_permit(
        &self,
        caller: &Caller,
        resource: NewResource<'_>,
    ) -> Result<CreationPermit, ServiceError> {
        let Some(rules) = self.quotas.creation_rules(caller, resource) else {
            return Ok(CreationPermit::default());
        };
        self.groups.meta.catch_up().await?;
        // Many applications create their queues every time they start. Check before taking the lock,
        // so that those requests do not have to wait for it.
        if self.exists(caller, resource)? {
            return Ok(CreationPermit::default());
        }
        let guard = timeout(
            PROPOSAL_TIMEOUT,
            self.quotas.lock_creations(&caller.account),
        )
        .await;
        let guard = guard.map_err(|_| ServiceError::Throttled)?;
        if self.exists(caller, resource)? {
            return Ok(CreationPermit::default());
        }
        let store = &self.groups.store;
        self.quotas.check_creation(store, rules).await?;
        Ok(CreationPermit::holding(guard))
    }

    fn exists(&self, caller: &Caller, resource: NewResource<'_>) -> Result<bool, ServiceError> {
        match resource {
            NewResource::Queue(name) => {
                let key = QueueKey {
                    account: caller.account.clone(),
                    region: caller.region.clone(),
                    name: name.clone(),
                };
                Ok(self.groups.meta.find_locally(&key)?.is_some())
            }
            NewResource::Topic { arn } => {
                let row = read::record(&self.groups.store, records::topic(arn).as_bytes());
                Ok(row.map_err(failed_read)?.is_some())
            }
        }
    }
}
