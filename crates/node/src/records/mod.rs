//! The record store, which keeps users, roles, topics and keys in the metadata group.

mod identities;
mod rows;

use std::collections::BTreeSet;
use std::sync::Arc;
use std::time::Duration;

use async_trait::async_trait;
use bytes::Bytes;
use squorum_cluster::{ClusterView, MembershipWatch};
use squorum_encryption::MasterKeyRing;
use squorum_identities::AccessState;
use squorum_identities::Identities;
use squorum_meta::command::{ChangeRecords, RecordsOutcome};
use squorum_meta::{Command, Outcome, read};
use squorum_proto::identity;
use squorum_records::TypedRecords;
use squorum_records::{Change, ChangeError, RecordError, RecordKey, Records};
use squorum_store::{StateStore, StoreError};
use squorum_types::service::ServiceError;
use squorum_types::{Entropy, GroupId, NodeId, Timestamp};
use tokio::time::{sleep, timeout};

pub use self::rows::{encrypt_row, is_secret};
use crate::error::{failed_read, unexpected_outcome};
use crate::proposals::MetaHandle;
use crate::quotas::AccountQuotas;

/// While authentication is disabled, a node's metadata may be this many times older, because the
/// only change that could affect a request is that authentication gets enabled.
const AGE_FACTOR_WITHOUT_AUTHENTICATION: u32 = 10;
const POLL_INTERVAL: Duration = Duration::from_millis(20);
/// Number of times that a change polls the members before it waits for their regular reports.
const EARLY_POLLS_MAX: u32 = 4;

/// Reads records from the local replica of the metadata group, and writes them through its leader.
///
/// Records that contain secrets are encrypted on write and decrypted on read.
pub struct RecordStore {
    pub meta: MetaHandle,
    pub store: StateStore,
    pub membership: MembershipWatch,
    pub view: ClusterView,
    pub(crate) entropy: Arc<dyn Entropy>,
    /// This node's master keys, or `None` if encryption at rest is not configured.
    pub(crate) master_key_ring: Option<Arc<MasterKeyRing>>,
    pub(crate) quotas: Arc<AccountQuotas>,
}

#[async_trait]
impl Records for RecordStore {
    fn read(&self, key: &RecordKey) -> Result<Option<(u64, Bytes)>, RecordError> {
        let row = read::record(&self.store, key.as_bytes()).map_err(read_error)?;
        let decrypt = |(revision, value)| {
            let value = self.decrypt_row(key.as_bytes(), value)?;
            Ok((revision, value))
        };
        row.map(decrypt).transpose()
    }

    fn scan(
        &self,
        prefix: &RecordKey,
        after: Option<&RecordKey>,
        count_max: usize,
    ) -> Result<Vec<(u64, Bytes)>, RecordError> {
        let start = after.map_or_else(|| prefix.as_bytes().clone(), RecordKey::next);
        let end = prefix.end();
        let rows = read::records(&self.store, &start..&end, count_max).map_err(read_error)?;
        let decrypted = rows.into_iter().map(|row| {
            let value = self.decrypt_row(&row.key, row.value)?;
            Ok((row.revision, value))
        });
        decrypted.collect()
    }

    async fn commit(&self, change: Change) -> Result<(), ChangeError> {
        if change.affects_only_topics() {
            return self.change_records(change).await;
        }
        // While authentication is disabled, members keep serving requests with older metadata than
        // they otherwise would. If this change affects the authentication state, we therefore have
        // to wait longer before we can be sure that no lagging member is still using the old state.
        let access = RecordKey::access();
        let age = match change.puts.iter().any(|(key, _)| key == access.as_bytes()) {
            true => self.age_max(self.access_now()?.state),
            false => self.age_max(AccessState::Closed),
        };
        self.change_records(change).await?;
        self.await_members(age).await;
        Ok(())
    }

    fn feature_level(&self) -> u32 {
        self.meta.level()
    }

    fn now(&self) -> Timestamp {
        self.meta.wall()
    }

    fn entropy(&self) -> &dyn Entropy {
        &*self.entropy
    }
}

/// Returns `true` if this node's state store already belongs to a cluster.
pub fn is_bootstrapped(store: &StateStore) -> Result<bool, StoreError> {
    Ok(read::cluster(store)?.is_some())
}

/// Returns `true` if the local state store has root keys, even if authentication is only prepared.
pub fn has_root_keys(store: &StateStore) -> Result<bool, StoreError> {
    Ok(read::record(store, RecordKey::access().as_bytes())?.is_some())
}

/// Returns `true` if the local state store records that the cluster requires TLS between nodes.
pub fn requires_peer_tls(store: &StateStore) -> Result<bool, StoreError> {
    let record = RecordKey::peer_encryption();
    Ok(read::record(store, record.as_bytes())?.is_some())
}

impl RecordStore {
    /// Returns a number that changes whenever a record in the local replica does.
    pub fn revision(&self) -> u64 {
        self.meta.identities.revision()
    }

    /// Returns the maximum age of the metadata that a node may use to authorize requests.
    fn age_max(&self, state: AccessState) -> Duration {
        let age = self.view.limits().metadata_age();
        match state {
            AccessState::Open => AGE_FACTOR_WITHOUT_AUTHENTICATION * age,
            AccessState::Prepared | AccessState::Closed => age,
        }
    }

    /// Returns the time for which the metadata has been too old to authorize requests.
    pub fn outdated_for(&self) -> Duration {
        self.access_now().map_or(Duration::ZERO, |access| {
            let age = self.meta.unconfirmed_for();
            age.saturating_sub(self.age_max(access.state))
        })
    }

    /// Proposes a change and waits until the local replica has applied it.
    async fn change_records(&self, change: Change) -> Result<(), ChangeError> {
        let change = self.to_stored(change)?;
        let reserved = self.quotas.reserve_records(&self.store, &change);
        let _reservations = reserved.map_err(read_error)??;
        let command = Command::ChangeRecords(Box::new(change));
        match self.meta.propose(&command).await.map_err(record_error)? {
            Outcome::Records(RecordsOutcome::Changed { .. }) => Ok(()),
            Outcome::Records(RecordsOutcome::Stale) => Err(ChangeError::Conflict),
            other => Err(record_error(unexpected_outcome(&other)).into()),
        }
    }

    /// Converts a change into its stored form. Secrets are encrypted if the cluster has a master
    /// key.
    fn to_stored(&self, change: Change) -> Result<ChangeRecords, RecordError> {
        let puts = change.puts.into_iter();
        let mut stored = ChangeRecords {
            expected: change.expected,
            puts: puts.map(|(key, value)| (key, value.0)).collect(),
            deletes: change.deletes,
        };
        if !stored.puts.iter().any(|(key, _)| is_secret(key)) {
            return Ok(stored);
        }
        let record = RecordKey::encryption();
        let encryption = self.get::<identity::EncryptionRecord>(&record)?;
        // Make the change conditional on the revision of the encryption record, so that it fails if
        // our copy of that record is out of date. Otherwise a lagging node could write plaintext
        // secrets after encryption has been enabled.
        let revision = encryption
            .as_ref()
            .map_or(0, |encryption| encryption.revision);
        if !stored
            .expected
            .iter()
            .any(|(key, _)| key == record.as_bytes())
        {
            stored.expected.push((record.as_bytes().clone(), revision));
        }
        let Some(encryption) = encryption else {
            return Ok(stored);
        };
        for (key, value) in &mut stored.puts {
            if is_secret(key) {
                *value = self.encrypt_row(&encryption.value.master_key, key, value)?;
            }
        }
        Ok(stored)
    }

    /// Waits until every member that can still serve requests has applied all of the record changes
    /// that this node has seen. This guarantee holds even while authentication is disabled.
    pub async fn await_propagation(&self) -> Result<(), RecordError> {
        self.await_members(self.age_max(self.access_now()?.state))
            .await;
        Ok(())
    }

    /// Waits until the other members have applied every metadata entry that this node has applied.
    ///
    /// The wait ends after `age_max` at the latest. By then, a member that is still behind has
    /// stopped authorizing requests with its stale metadata.
    async fn await_members(&self, age_max: Duration) {
        let (own, index) = (self.meta.group.node(), self.meta.group.applied_index());
        let has_applied = |node| {
            let report = self.view.report(node);
            report.is_some_and(|report| {
                let meta = report.group(GroupId::META);
                meta.is_some_and(|meta| Some(meta.applied_index) >= index)
            })
        };
        let members = self.membership.get();
        let is_behind = |node: &NodeId| *node != own && !has_applied(*node);
        let applied = async {
            for round in 0.. {
                let behind: BTreeSet<_> = members.active().filter(is_behind).collect();
                if behind.is_empty() {
                    return;
                } else if round < EARLY_POLLS_MAX {
                    self.view.new_reports(&behind).await;
                } else {
                    sleep(POLL_INTERVAL).await;
                }
            }
        };
        let _ = timeout(age_max, applied).await;
    }
}

pub fn read_error(error: StoreError) -> RecordError {
    record_error(failed_read(error))
}

/// Converts a record store error into the error returned to the client.
pub(crate) fn service_error(error: RecordError) -> ServiceError {
    match error {
        RecordError::Unavailable { reason } => ServiceError::Unavailable { reason },
        RecordError::Internal { reason } => ServiceError::Internal { reason },
    }
}

fn record_error(error: ServiceError) -> RecordError {
    match error {
        ServiceError::Unavailable { reason } => RecordError::Unavailable { reason },
        other => RecordError::Internal {
            reason: other.to_string(),
        },
    }
}
