//! Looks up credentials and the authentication state in the local replica of the records.

use std::sync::Arc;

use async_trait::async_trait;
use squorum_identities::{Access, AccessState, Credential, CredentialError, Identities, resolve};
use squorum_proto::identity;
use squorum_records::TypedRecords;
use squorum_records::{RecordError, RecordKey};

use super::{RecordStore, record_error};

#[async_trait]
impl Identities for RecordStore {
    async fn access(&self) -> Result<Access, RecordError> {
        let age = self.age_max(self.access_now()?.state);
        self.meta
            .wait_until_fresh(age)
            .await
            .map_err(record_error)?;
        // Read the state again, because it may have changed during the wait.
        self.access_now()
    }

    fn has_master_key(&self) -> bool {
        self.master_key_ring.is_some()
    }

    fn credential(
        &self,
        access_key_id: &str,
        token: Option<&str>,
    ) -> Result<Arc<Credential>, CredentialError> {
        let (cache, cached_token) = (&self.meta.identities, token.unwrap_or_default());
        if let Some(known) = cache.credential(access_key_id, cached_token) {
            return Ok(known);
        }
        let revision = cache.revision();
        let credential = Arc::new(resolve(self, access_key_id, token)?);
        cache.insert(cached_token, &credential, revision);
        Ok(credential)
    }

    fn access_now(&self) -> Result<Access, RecordError> {
        let cache = &self.meta.identities;
        let revision = cache.revision();
        let state = match cache.access() {
            Some(state) => state,
            None => {
                let record = self.get::<identity::Access>(&RecordKey::access())?;
                let state = record.map_or(AccessState::Open, |record| record.value.state());
                cache.set_access(state, revision);
                state
            }
        };
        Ok(Access { state, revision })
    }
}
