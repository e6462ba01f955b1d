//! Public traits and methods that the gateway implements by delegating to one of its components.

use std::sync::Arc;

use async_trait::async_trait;
use bytes::Bytes;
use squorum_identities::{Access, Credential, CredentialError, Identities};
use squorum_records::{Change, ChangeError, RecordError, RecordKey, Records};
use squorum_types::{Entropy, Timestamp};

use super::Gateway;
use crate::quotas::QuotaObservation;

#[async_trait]
impl Records for Gateway {
    fn read(&self, key: &RecordKey) -> Result<Option<(u64, Bytes)>, RecordError> {
        self.records.read(key)
    }

    fn scan(
        &self,
        prefix: &RecordKey,
        after: Option<&RecordKey>,
        count_max: usize,
    ) -> Result<Vec<(u64, Bytes)>, RecordError> {
        self.records.scan(prefix, after, count_max)
    }

    async fn commit(&self, change: Change) -> Result<(), ChangeError> {
        self.records.commit(change).await
    }

    fn feature_level(&self) -> u32 {
        self.records.feature_level()
    }

    fn now(&self) -> Timestamp {
        self.records.now()
    }

    fn entropy(&self) -> &dyn Entropy {
        self.records.entropy()
    }
}

#[async_trait]
impl Identities for Gateway {
    async fn access(&self) -> Result<Access, RecordError> {
        self.records.access().await
    }

    fn access_now(&self) -> Result<Access, RecordError> {
        self.records.access_now()
    }

    fn credential(
        &self,
        access_key_id: &str,
        token: Option<&str>,
    ) -> Result<Arc<Credential>, CredentialError> {
        self.records.credential(access_key_id, token)
    }
}

impl Gateway {
    /// Returns the quota metrics of this node.
    pub fn observe_quotas(&self) -> QuotaObservation {
        self.quotas.observe(&self.groups.store)
    }
}
