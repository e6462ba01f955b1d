//! Public traits and methods that the gateway implements by delegating to one of its components.

use std::sync::Arc;

use bytes::Bytes;
use squorum_identities::{Access, Credential, CredentialError, Identities};
use squorum_records::{Change, ChangeError, RecordError, RecordKey, Records};
use squorum_types::{Entropy, Timestamp};

use super::Gateway;
use crate::quotas::QuotaObservation;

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

    fn commit(&self, change: Change) -> impl Future<Output = Result<(), ChangeError>> + Send {
        self.records.commit(change)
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

impl Identities for Gateway {
    fn access(&self) -> impl Future<Output = Result<Access, RecordError>> + Send {
        self.records.access()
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
    /// Returns the authentication state in the local replica, which may be out of date.
    ///
    /// Unlike [`Identities::access`], this method does not wait for the replica to catch up.
    pub fn access_now(&self) -> Result<Access, RecordError> {
        self.records.access_now()
    }

    /// Returns the quota metrics of this node.
    pub fn observe_quotas(&self) -> QuotaObservation {
        self.quotas.observe(&self.groups.store)
    }
}
