//! The quotas of accounts, as the front end and the admin port use them.

use squorum_store::Store;
use squorum_types::Caller;
use squorum_types::service::{CreationPermit, NewResource, Quotas, ServiceError};

use crate::operations::Gateway;

impl<S: Store> Quotas for Gateway<S> {
    async fn admit_creation(
        &self,
        caller: &Caller,
        resource: NewResource<'_>,
    ) -> Result<CreationPermit, ServiceError> {
        let (meta, store) = (&self.groups.meta, &self.groups.store);
        Box::pin(self.quotas.admit_creation(meta, store, caller, resource)).await
    }
}
