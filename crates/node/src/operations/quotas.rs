//! The quotas of accounts, as the front end and the admin port use them.

use squorum_store::Store;
use squorum_types::Caller;
use squorum_types::service::{CreationPermit, NewResource, Quotas, ServiceError};

use crate::operations::Gateway;
use crate::quotas::QuotaObservation;

impl<S: Store> Quotas for Gateway<S> {
    async fn admit_creation(
        &self,
        caller: &Caller,
        resource: NewResource<'_>,
    ) -> Result<CreationPermit, ServiceError> {
        let (meta, store) = (&self.meta, &self.store);
        Box::pin(self.quotas.admit_creation(meta, store, caller, resource)).await
    }
}

impl<S: Store> Gateway<S> {
    pub fn observe_quotas(&self) -> QuotaObservation {
        self.quotas.observe(&self.store)
    }
}
