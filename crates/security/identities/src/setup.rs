//! Creates the root access keys and enables authentication.

use std::collections::BTreeSet;

use sha2::{Digest, Sha256};
use squorum_proto::identity::{Access, AccessKey, AccessKeyOwner, AccessState, Root};
use squorum_records::TypedRecords;
use squorum_types::{AccountId, Entropy, Timestamp};
use thiserror::Error;

use crate::cluster_keys::random_secret;
use crate::exposure::is_always_encrypted;
use crate::{AccessKeyKind, Profile, new_access_key_id, new_secret};
use squorum_records::{Change, ChangeError, Record, RecordError, RecordKey, Records};

/// Maximum number of access keys per root user. Having two keys lets clients switch over during a
/// rotation.
const ROOT_KEYS_MAX: usize = 2;

/// A root access key with its secret.
#[derive(Clone, PartialEq, Eq)]
pub struct RootKey {
    pub account: AccountId,
    pub access_key_id: String,
    pub secret: String,
}

#[derive(Clone, Debug, PartialEq, Eq, Error)]
pub enum AuthSetupError {
    #[error(
        "the cluster has no root access keys yet; run `squorum secure --prepare` to create them"
    )]
    NotPrepared,
    #[error(transparent)]
    Change(#[from] ChangeError),
}

impl From<RecordError> for AuthSetupError {
    fn from(error: RecordError) -> AuthSetupError {
        AuthSetupError::Change(error.into())
    }
}

/// Creates a root access key for the default account and for each of `accounts`. In a cluster that
/// is already prepared, only the accounts without a root user get one. Returns no keys once
/// authentication is enabled.
pub async fn prepare(
    identities: &dyn Records,
    mut accounts: BTreeSet<AccountId>,
) -> Result<Vec<RootKey>, AuthSetupError> {
    let state = state(identities)?;
    accounts.insert(AccountId::default());
    let mut keys = Vec::new();
    for account in accounts {
        let is_needed = match state {
            AccessState::Open => true,
            AccessState::Prepared => identities.read(&RecordKey::root(&account))?.is_none(),
            AccessState::Closed => false,
        };
        if is_needed {
            keys.push(new_root_key(identities, account).await?);
        }
    }
    match state {
        AccessState::Open => activate(identities, keys).await,
        AccessState::Prepared | AccessState::Closed => Ok(keys),
    }
}

/// Prepares the cluster with the operator's own root access keys, and returns them. Returns no keys
/// if the cluster already has some, because adding a key could revive one that was revoked.
pub async fn install_root_keys(
    identities: &dyn Records,
    keys: &[RootKey],
) -> Result<Vec<RootKey>, AuthSetupError> {
    if keys.is_empty() || state(identities)? != AccessState::Open {
        return Ok(Vec::new());
    }
    for key in keys {
        let stored = identities.update(|| Ok((with_root_key(identities, key)?, ())));
        stored.await.map_err(AuthSetupError::Change)?;
    }
    activate(identities, keys.to_vec()).await
}

fn state(identities: &dyn Records) -> Result<AccessState, RecordError> {
    let access = identities.get::<Access>(&RecordKey::access())?;
    Ok(access.map_or(AccessState::Open, |access| access.value.state()))
}

/// Writes the access record, without which the stored `keys` are not accepted. If a caller fails
/// before this step, a retry simply stores its keys again.
async fn activate(
    identities: &dyn Records,
    keys: Vec<RootKey>,
) -> Result<Vec<RootKey>, AuthSetupError> {
    let access = Access {
        state: AccessState::Prepared.into(),
        session_key: random_secret(identities.entropy()),
        prepared_at_ms: identities.now().0,
        closed_at_ms: 0,
        is_always_encrypted: is_always_encrypted(identities)?,
    };
    let change = Change::default().put(&RecordKey::access(), &Record::new(access));
    match identities.commit(change).await {
        // A concurrent request prepared the cluster first and created its own root keys, so do not
        // return the keys that we created.
        Err(ChangeError::Conflict) => Ok(Vec::new()),
        changed => Ok(changed.map(|()| keys)?),
    }
}

/// Enables authentication, so that every subsequent request is authenticated and authorized.
pub async fn enable_authentication(identities: &dyn Records) -> Result<(), AuthSetupError> {
    let enabled = identities.update(|| {
        let access = identities.get::<Access>(&RecordKey::access())?;
        let access = access.filter(|access| access.value.state() != AccessState::Open);
        let mut access = access.ok_or(AuthSetupError::NotPrepared)?;
        if access.value.state() == AccessState::Closed {
            return Ok((Change::default(), ()));
        }
        access.value.set_state(AccessState::Closed);
        access.value.closed_at_ms = identities.now().0;
        Ok((Change::default().put(&RecordKey::access(), &access), ()))
    });
    enabled.await
}

/// Creates a root access key for an account. If the root user already has two keys, the older one
/// is deleted.
pub async fn new_root_key(
    identities: &dyn Records,
    account: AccountId,
) -> Result<RootKey, AuthSetupError> {
    let stored = identities.update(|| {
        // Generate a new key on every attempt. If an earlier attempt was rejected, its secret may
        // still have been written to the log in plaintext, so we must not reuse it.
        let entropy = identities.entropy();
        let key = RootKey {
            access_key_id: new_access_key_id(AccessKeyKind::LongTerm, &account, entropy),
            secret: new_secret(entropy),
            account: account.clone(),
        };
        Ok((with_root_key(identities, &key)?, key))
    });
    stored.await
}

fn with_root_key(identities: &dyn Records, key: &RootKey) -> Result<Change, RecordError> {
    let record = RecordKey::root(&key.account);
    let now = identities.now();
    let root = identities.get::<Root>(&record)?;
    let mut root = root.unwrap_or_else(|| Record::new(new_root(&key.account, now)));
    let mut change = Change::default();
    if (root.value.access_keys.iter()).any(|it| it.id == key.access_key_id) {
        return Ok(change);
    }
    if root.value.access_keys.len() >= ROOT_KEYS_MAX {
        let oldest = root.value.access_keys.remove(0);
        let owner = RecordKey::access_key_owner(&oldest.id);
        if let Some((revision, _)) = identities.read(&owner)? {
            change = change.delete(&owner, revision);
        }
    }
    root.value.access_keys.push(AccessKey {
        is_always_encrypted: is_always_encrypted(identities)?,
        ..access_key(key, now)
    });
    let new = RecordKey::access_key_owner(&key.access_key_id);
    let change = change.put(&record, &root);
    Ok(change.put(&new, &Record::new(owner(&key.account))))
}

/// Returns a digest of the root access keys. Before bootstrapping a cluster, the seed nodes compare
/// their digests to check that they all have the same keys.
pub fn root_keys_digest(keys: &[(AccountId, Profile)]) -> [u8; 32] {
    let lines = keys.iter().map(|(account, profile)| {
        let (id, secret) = (&profile.access_key_id, &profile.secret);
        format!("{account}\0{id}\0{secret}\n")
    });
    // Sort the keys so that the digest does not depend on their order.
    let lines: BTreeSet<String> = lines.collect();
    Sha256::digest(lines.into_iter().collect::<String>()).into()
}

/// Returns the initial records for a cluster that is bootstrapped with authentication enabled.
pub fn bootstrap_change(
    keys: &[(AccountId, Profile)],
    entropy: &dyn Entropy,
    now: Timestamp,
) -> Change {
    let access = Access {
        state: AccessState::Closed.into(),
        session_key: random_secret(entropy),
        prepared_at_ms: now.0,
        closed_at_ms: now.0,
        is_always_encrypted: false,
    };
    let mut change = Change::default().put(&RecordKey::access(), &Record::new(access));
    let accounts: BTreeSet<&AccountId> = keys.iter().map(|(account, _)| account).collect();
    for account in accounts {
        let account_keys = keys
            .iter()
            .filter(|(key_account, _)| key_account == account);
        let mut root = new_root(account, now);
        for (_, profile) in account_keys {
            let key = RootKey {
                account: account.clone(),
                access_key_id: profile.access_key_id.clone(),
                secret: profile.secret.clone(),
            };
            root.access_keys.push(access_key(&key, now));
            let record = RecordKey::access_key_owner(&key.access_key_id);
            change = change.put(&record, &Record::new(owner(account)));
        }
        change = change.put(&RecordKey::root(account), &Record::new(root));
    }
    change
}

fn new_root(account: &AccountId, now: Timestamp) -> Root {
    Root {
        account: account.as_str().to_owned(),
        access_keys: Vec::new(),
        created_at_ms: now.0,
    }
}

fn access_key(key: &RootKey, now: Timestamp) -> AccessKey {
    AccessKey {
        id: key.access_key_id.clone(),
        secret: key.secret.clone(),
        is_active: true,
        created_at_ms: now.0,
        is_always_encrypted: false,
    }
}

fn owner(account: &AccountId) -> AccessKeyOwner {
    AccessKeyOwner {
        account: account.as_str().to_owned(),
        user: String::new(),
    }
}

impl std::fmt::Debug for RootKey {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        write!(f, "RootKey {{ access_key_id: {}, .. }}", self.access_key_id)
    }
}

#[cfg(test)]
mod tests {
    #![allow(clippy::unwrap_used)]

    use super::*;
    use crate::Identities;
    use squorum_records::testing::InMemory;

    #[tokio::test]
    async fn given_keys_are_installed_only_in_a_cluster_without_keys() {
        let identities = InMemory::default();
        let given = |id: &str| RootKey {
            account: AccountId::default(),
            access_key_id: id.to_owned(),
            secret: "0123456789abcdef".to_owned(),
        };
        let first = [given("first")];
        assert_eq!(install_root_keys(&identities, &first).await.unwrap(), first);
        assert_eq!(
            install_root_keys(&identities, &[given("second")])
                .await
                .unwrap(),
            []
        );
        assert_eq!(state(&identities), Ok(AccessState::Prepared));

        // Only an account that the file did not cover gets a generated key.
        let other = AccountId::parse("111122223333").unwrap();
        let keys = prepare(&identities, [other.clone()].into()).await.unwrap();
        assert_eq!(
            Vec::from_iter(keys.into_iter().map(|it| it.account)),
            [other]
        );
        assert!(identities.credential("first", None).is_ok());
        assert!(identities.credential("second", None).is_err());
    }

    #[tokio::test]
    async fn root_keys_must_exist_before_authentication_is_enabled() {
        let identities = InMemory::default();
        assert_eq!(
            enable_authentication(&identities).await,
            Err(AuthSetupError::NotPrepared)
        );
        let other = AccountId::parse("111122223333").unwrap();
        let accounts = BTreeSet::from([other.clone(), AccountId::default()]);
        let keys = prepare(&identities, accounts).await.unwrap();
        assert_eq!(keys.len(), 2);
        assert_eq!(prepare(&identities, BTreeSet::new()).await.unwrap(), []);
        for key in &keys {
            let found = identities.credential(&key.access_key_id, None).unwrap();
            assert_eq!(found.account, key.account);
        }
        enable_authentication(&identities).await.unwrap();
        enable_authentication(&identities).await.unwrap();
        let access: Record<Access> = identities.get(&RecordKey::access()).unwrap().unwrap();
        assert_eq!(access.value.state(), AccessState::Closed);

        // Creating a third key deletes the oldest one.
        new_root_key(&identities, other.clone()).await.unwrap();
        let latest = new_root_key(&identities, other.clone()).await.unwrap();
        let first = keys.iter().find(|key| key.account == other).unwrap();
        assert!(identities.credential(&first.access_key_id, None).is_err());
        assert!(identities.credential(&latest.access_key_id, None).is_ok());
    }
}
