//! Users, roles, access keys and policies: rows of meta, which every node judges by.

use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use squorum_identities::{
    Access, AccessState, Change, ChangeError, Credential, CredentialError, Identities,
    IdentityError, RecordKey, resolve,
};
use squorum_meta::command::{ChangeIdentities, IdentitiesOutcome};
use squorum_meta::{Command, Outcome, read};
use squorum_proto::identity;
use squorum_store::{Store, StoreError};
use squorum_types::service::ServiceError;
use squorum_types::{Entropy, GroupId, Timestamp};
use tokio::time::{Instant, sleep};

use super::queues::unexpected;
use crate::error::failed_read;
use crate::operations::Gateway;
use crate::operations::sealing::is_secret;

/// The feature level from which on meta keeps identities.
const LEVEL: u32 = 3;
/// How old what a node judges by may be.
const AGE_MAX: Duration = Duration::from_secs(1);
/// The same while anybody may do anything: only a cluster that is closed meanwhile would make a difference.
const AGE_MAX_OPEN: Duration = Duration::from_secs(10);
const PAUSE: Duration = Duration::from_millis(20);

fn age_max(state: AccessState) -> Duration {
    match state {
        AccessState::Open => AGE_MAX_OPEN,
        AccessState::Prepared | AccessState::Closed => AGE_MAX,
    }
}

impl<S: Store> Identities for Gateway<S> {
    async fn access(&self) -> Result<Access, IdentityError> {
        if !self.stores_records() {
            return Ok(Access {
                state: AccessState::Open,
                revision: 0,
            });
        }
        let age = age_max(self.access_now()?.state);
        self.meta.knows_all_but(age).await.map_err(identity_error)?;
        // It may have changed while this waited.
        self.access_now()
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

    fn read(&self, key: &RecordKey) -> Result<Option<(u64, Bytes)>, IdentityError> {
        let row = read::identity(&self.store, key.as_bytes()).map_err(read_error)?;
        let open = |(revision, value)| {
            let value = self.sealer.open_row(key.as_bytes(), value)?;
            Ok((revision, value))
        };
        row.map(open).transpose()
    }

    fn list(
        &self,
        prefix: &RecordKey,
        after: Option<&RecordKey>,
        count_max: usize,
    ) -> Result<Vec<(u64, Bytes)>, IdentityError> {
        let start = after.map_or_else(|| prefix.as_bytes().clone(), RecordKey::next);
        let end = prefix.end();
        let rows = read::identities(&self.store, &start..&end, count_max).map_err(read_error)?;
        let opened = rows.into_iter().map(|row| {
            let value = self.sealer.open_row(&row.key, row.value)?;
            Ok((row.revision, value))
        });
        opened.collect()
    }

    async fn change(&self, change: Change) -> Result<(), ChangeError> {
        if !self.stores_records() {
            return Err(ChangeError::NotYet);
        }
        // A member that misses the end of an open cluster takes anybody for longer.
        let access = RecordKey::access();
        let age = match change.puts.iter().any(|(key, _)| key == access.as_bytes()) {
            true => age_max(self.access_now()?.state),
            false => AGE_MAX,
        };
        self.change_records(change).await?;
        self.every_member_knows(age).await;
        Ok(())
    }

    fn feature_level(&self) -> u32 {
        *self.meta.feature_level.borrow()
    }

    fn now(&self) -> Timestamp {
        self.meta.wall()
    }

    fn entropy(&self) -> &dyn Entropy {
        &*self.entropy
    }
}

/// Returns whether this node's state store already belongs to a cluster.
pub fn is_bootstrapped(store: &impl Store) -> Result<bool, StoreError> {
    Ok(read::cluster(store)?.is_some())
}

/// Whether the nodes of a cluster speak only TLS to each other, as this node's disk has it.
pub fn speaks_only_tls(store: &impl Store) -> Result<bool, StoreError> {
    let record = RecordKey::peer_encryption();
    Ok(read::identity(store, record.as_bytes())?.is_some())
}

impl<S: Store> Gateway<S> {
    /// Returns false until the feature level lets the metadata group store records.
    pub(crate) fn stores_records(&self) -> bool {
        *self.meta.feature_level.borrow() >= LEVEL
    }

    /// Returns when this node's replica has the change.
    pub(super) async fn change_records(&self, change: Change) -> Result<(), ChangeError> {
        let command = Command::ChangeIdentities(Box::new(self.sealed(change)?));
        match self.meta.propose(&command).await.map_err(identity_error)? {
            Outcome::Identities(IdentitiesOutcome::Changed { .. }) => Ok(()),
            Outcome::Identities(IdentitiesOutcome::Stale) => Err(ChangeError::Stale),
            Outcome::Identities(IdentitiesOutcome::NotYet) => Err(ChangeError::NotYet),
            other => Err(identity_error(unexpected(&other)).into()),
        }
    }

    /// The change as it is stored: with its secrets sealed, if the cluster has a master key.
    fn sealed(&self, change: Change) -> Result<ChangeIdentities, IdentityError> {
        let puts = change.puts.into_iter();
        let mut stored = ChangeIdentities {
            expected: change.expected,
            puts: puts.map(|(key, value)| (key, value.0)).collect(),
            deletes: change.deletes,
        };
        if !stored.puts.iter().any(|(key, _)| is_secret(key)) {
            return Ok(stored);
        }
        let record = RecordKey::sealing();
        let sealing = self.get::<identity::Sealing>(&record)?;
        // Whoever does not know yet that secrets are sealed may not write readable ones.
        let revision = sealing.as_ref().map_or(0, |sealing| sealing.revision);
        if !stored
            .expected
            .iter()
            .any(|(key, _)| key == record.as_bytes())
        {
            stored.expected.push((record.as_bytes().clone(), revision));
        }
        let Some(sealing) = sealing else {
            return Ok(stored);
        };
        let (sealer, entropy) = (&self.sealer, &*self.entropy);
        for (key, value) in &mut stored.puts {
            if is_secret(key) {
                *value = sealer.seal_row(&sealing.value.master_key, entropy, key, value)?;
            }
        }
        Ok(stored)
    }

    /// As this node knows it, however long ago that was.
    pub fn access_now(&self) -> Result<Access, IdentityError> {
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

    /// Returns when the others have applied what this node has, or judge nobody by what they knew before.
    async fn every_member_knows(&self, age_max: Duration) {
        let (own, index) = (self.meta.group.node(), self.meta.group.applied_index());
        let deadline = Instant::now() + age_max;
        let knows = |node| {
            let report = self.view.report(node);
            report.is_some_and(|report| {
                let mut groups = report.groups.iter();
                let meta = groups.find(|group| group.group == GroupId::META);
                meta.is_some_and(|meta| Some(meta.applied_index) >= index)
            })
        };
        let members = self.roster.get();
        while Instant::now() < deadline {
            let mut others = members.active().filter(|node| *node != own);
            if others.all(knows) {
                return;
            }
            sleep(PAUSE).await;
        }
    }
}

pub(crate) fn read_error(error: StoreError) -> IdentityError {
    identity_error(failed_read(error))
}

/// The same the other way round.
pub(crate) fn service_error(error: IdentityError) -> ServiceError {
    match error {
        IdentityError::Unavailable { reason } => ServiceError::Unavailable { reason },
        IdentityError::Internal { reason } => ServiceError::Internal { reason },
    }
}

fn identity_error(error: ServiceError) -> IdentityError {
    match error {
        ServiceError::Unavailable { reason } => IdentityError::Unavailable { reason },
        other => IdentityError::Internal {
            reason: other.to_string(),
        },
    }
}
