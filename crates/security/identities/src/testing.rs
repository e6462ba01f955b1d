//! A blanket implementation of [`Identities`] for test services that keep their records in memory.

use std::sync::Arc;

use async_trait::async_trait;
use squorum_proto::identity;
use squorum_records::TypedRecords;
use squorum_records::testing::HasRecords;
use squorum_records::{RecordError, RecordKey};

use crate::{Access, AccessState, Credential, CredentialError, Identities, resolve};

#[async_trait]
impl<T: HasRecords> Identities for T {
    async fn access(&self) -> Result<Access, RecordError> {
        self.access_now()
    }

    fn access_now(&self) -> Result<Access, RecordError> {
        let record = self.get::<identity::Access>(&RecordKey::access())?;
        Ok(Access {
            state: record.map_or(AccessState::Open, |record| record.value.state()),
            revision: self.records().revision(),
        })
    }

    fn has_master_key(&self) -> bool {
        false
    }

    fn credential(
        &self,
        access_key_id: &str,
        token: Option<&str>,
    ) -> Result<Arc<Credential>, CredentialError> {
        resolve(self, access_key_id, token).map(Arc::new)
    }
}
