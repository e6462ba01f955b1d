//! Resolves an access key to its principal.

use std::sync::Arc;

use squorum_policy::{AttachedPolicy, Identity, Policy, PolicyKind, Principal};
use squorum_proto::identity::{
    AccessKey, AccessKeyOwner, Entity, InlinePolicy, ManagedPolicy, Role, Root, SessionToken, Tag,
    User,
};
use squorum_records::TypedRecords;
use squorum_types::{AccountId, Timestamp};
use thiserror::Error;

use crate::cluster_keys::{self, KeyPurpose};
use crate::{AwsManaged, Credential, role_arn, user_arn};
use squorum_records::{RecordError, RecordKey, Records};

/// An error from resolving an access key.
#[derive(Clone, Debug, PartialEq, Eq, Error)]
pub enum CredentialError {
    /// The access key, or the key from which a session derives, does not exist or is inactive, or the
    /// session token was not issued by this cluster.
    #[error("The security token included in the request is invalid.")]
    Unknown,
    #[error(transparent)]
    Identity(#[from] RecordError),
}

/// Looks up an access key and returns its principal, including all attached policies.
///
/// The caller must check whether temporary credentials have expired.
pub fn resolve(
    identities: &dyn Records,
    access_key_id: &str,
    token: Option<&str>,
) -> Result<Credential, CredentialError> {
    match token {
        Some(token) => resolve_session(identities, access_key_id, token),
        None => resolve_long_term_key(identities, access_key_id),
    }
}

fn resolve_long_term_key(
    identities: &dyn Records,
    access_key_id: &str,
) -> Result<Credential, CredentialError> {
    let (key, account, user) = active_key(identities, access_key_id)?;
    let principal = match user {
        Some(user) => user_principal(identities, &user)?,
        None => Principal::root(account.as_str()),
    };
    Ok(Credential::new(
        key.id, key.secret, account, principal, None,
    ))
}

/// Returns an active long-term access key, its account, and its user unless that is the root user.
fn active_key(
    identities: &dyn Records,
    access_key_id: &str,
) -> Result<(AccessKey, AccountId, Option<Entity>), CredentialError> {
    let owner = identities.get::<AccessKeyOwner>(&RecordKey::access_key_owner(access_key_id))?;
    let owner = owner.ok_or(CredentialError::Unknown)?.value;
    let account = account(&owner.account)?;
    let (keys, user) = if owner.user.is_empty() {
        let root = identities.get::<Root>(&RecordKey::root(&account))?;
        let root = root.ok_or(CredentialError::Unknown)?.value;
        (root.access_keys, None)
    } else {
        let user = identities.get::<User>(&RecordKey::user(&account, &owner.user))?;
        let user = user.ok_or(CredentialError::Unknown)?.value;
        (user.access_keys, Some(user.entity.unwrap_or_default()))
    };
    let is_match = |key: &AccessKey| key.is_active && key.id == access_key_id;
    let key = keys.into_iter().find(is_match);
    Ok((key.ok_or(CredentialError::Unknown)?, account, user))
}

fn resolve_session(
    identities: &dyn Records,
    access_key_id: &str,
    token: &str,
) -> Result<Credential, CredentialError> {
    let ring = cluster_keys::load(identities, KeyPurpose::Session)?.value;
    let verified = cluster_keys::all_keys(&ring)
        .find_map(|key| Some((key, crate::verify_token(&key.secret, token)?)));
    let (key, (token, secret)) = verified.ok_or(CredentialError::Unknown)?;
    if token.access_key_id != access_key_id {
        return Err(CredentialError::Unknown);
    }
    if !token.source_access_key_id.is_empty() {
        active_key(identities, &token.source_access_key_id)?;
    }
    let account = account(&token.account)?;
    let mut principal = session_principal(identities, &account, &token)?;
    principal.token_issued_at_ms = Some(token.issued_at_ms);
    apply_session(identities, &token, &mut principal)?;
    // Do not let the session outlive the key that signed its token. If that key was leaked, the
    // token could have been forged with any expiry time.
    let expires_at = Some(Timestamp(token.expires_at_ms).min(cluster_keys::valid_until(key)));
    let id = token.access_key_id.clone();
    let mut credential = Credential::new(id, secret, account, principal, expires_at);
    credential.session = Some(Box::new(token));
    Ok(credential)
}

/// Adds the tags, the source identity and the policies of a session to its principal.
pub(crate) fn apply_session(
    identities: &dyn Records,
    token: &SessionToken,
    principal: &mut Principal,
) -> Result<(), CredentialError> {
    // Session tags override the role's tags. A lookup returns the first matching tag, so insert the
    // session tags at the front of the list.
    let tags = token
        .tags
        .iter()
        .map(|tag| (tag.key.clone(), tag.value.clone()));
    principal.tags.splice(..0, tags);
    principal
        .transitive_tag_keys
        .clone_from(&token.transitive_tag_keys);
    principal.source_identity = Some(token.source_identity.clone()).filter(|it| !it.is_empty());
    if token.is_limited {
        let inline = token.policies.iter().map(|document| InlinePolicy {
            name: String::new(),
            document: document.clone(),
        });
        let inline: Vec<_> = inline.collect();
        let managed_policies = existing_policies(identities, &token.managed_policies)?;
        let policies = attached(identities, &inline, &managed_policies)?;
        principal.session_policies = Some(policies);
    }
    Ok(())
}

fn session_principal(
    identities: &dyn Records,
    account: &AccountId,
    token: &SessionToken,
) -> Result<Principal, CredentialError> {
    let unknown = CredentialError::Unknown;
    if !token.role.is_empty() {
        let role = identities.get::<Role>(&RecordKey::role(account, &token.role))?;
        let role = role.ok_or(unknown.clone())?.value;
        let entity = role.entity.unwrap_or_default();
        if entity.id != token.entity_id || token.issued_at_ms < role.sessions_valid_from_ms {
            return Err(unknown);
        }
        return role_principal(identities, &entity, &token.session_name);
    }
    if !token.user.is_empty() {
        let user = identities.get::<User>(&RecordKey::user(account, &token.user))?;
        let entity = user
            .ok_or(unknown.clone())?
            .value
            .entity
            .unwrap_or_default();
        if entity.id != token.entity_id {
            return Err(unknown);
        }
        return user_principal(identities, &entity);
    }
    Ok(Principal::root(account.as_str()))
}

/// Returns the principal for a user, including all attached policies.
pub fn user_principal(
    identities: &dyn Records,
    entity: &Entity,
) -> Result<Principal, CredentialError> {
    let identity = Identity::User {
        name: entity.name.clone(),
        arn: user_arn(entity),
        id: entity.id.clone(),
    };
    with_policies(identities, entity, identity)
}

/// Returns the principal for a role session, including the role's policies.
pub fn role_principal(
    identities: &dyn Records,
    entity: &Entity,
    session: &str,
) -> Result<Principal, CredentialError> {
    let (account, role) = (&entity.account, &entity.name);
    let identity = Identity::Session {
        arn: format!("arn:aws:sts::{account}:assumed-role/{role}/{session}"),
        role_arn: role_arn(entity),
        role_id: entity.id.clone(),
        session: session.to_owned(),
    };
    with_policies(identities, entity, identity)
}

fn with_policies(
    identities: &dyn Records,
    entity: &Entity,
    identity: Identity,
) -> Result<Principal, CredentialError> {
    let boundary = match entity.permissions_boundary.as_str() {
        "" => None,
        arn => Some(managed(identities, arn)?),
    };
    let tags = entity.tags.iter();
    Ok(Principal {
        tags: tags
            .map(|Tag { key, value }| (key.clone(), value.clone()))
            .collect(),
        policies: attached(
            identities,
            &entity.inline_policies,
            &entity.attached_policies,
        )?,
        boundary,
        ..Principal::without_policies(entity.account.clone(), identity)
    })
}

fn attached(
    identities: &dyn Records,
    inline: &[InlinePolicy],
    managed_policies: &[String],
) -> Result<Vec<AttachedPolicy>, CredentialError> {
    let inline = inline.iter().map(|policy| {
        Ok(AttachedPolicy {
            name: policy.name.clone(),
            is_managed: false,
            policy: parse(&policy.document)?,
        })
    });
    let managed_policies = managed_policies.iter().map(|arn| managed(identities, arn));
    inline.chain(managed_policies).collect()
}

/// Filters out managed policies that no longer exist. A policy can be deleted while a session still
/// refers to it, in which case it stops granting anything to that session.
fn existing_policies(
    identities: &dyn Records,
    arns: &[String],
) -> Result<Vec<String>, RecordError> {
    let mut found = Vec::new();
    for arn in arns {
        let exists = match policy_key(arn) {
            Some(key) => identities.read(&key)?.is_some(),
            None => false,
        };
        if exists || AwsManaged::find(arn).is_some() {
            found.push(arn.clone());
        }
    }
    Ok(found)
}

/// Loads the default version of a managed policy.
///
/// A policy cannot be deleted while it is attached, so we treat a missing policy as an internal
/// error. It would not be safe to skip the policy, because it might deny the request.
fn managed(identities: &dyn Records, arn: &str) -> Result<AttachedPolicy, CredentialError> {
    let policy = match AwsManaged::find(arn) {
        Some(known) => parse(known.document)?,
        None => {
            let key = policy_key(arn).ok_or_else(|| corrupt("the ARN of an attached policy"))?;
            let record = identities.get::<ManagedPolicy>(&key)?;
            let policy = record.ok_or_else(|| corrupt("an attached policy"))?.value;
            let mut versions = policy.versions.iter();
            let current = versions.find(|version| version.number == policy.default_version);
            parse(
                &current
                    .ok_or_else(|| corrupt("the default version of a policy"))?
                    .document,
            )?
        }
    };
    Ok(AttachedPolicy {
        name: arn.to_owned(),
        is_managed: true,
        policy,
    })
}

/// Returns the record key for the ARN of a customer managed policy.
pub fn policy_key(arn: &str) -> Option<RecordKey> {
    let (account, path) = arn.strip_prefix("arn:aws:iam::")?.split_once(":policy/")?;
    let name = path.rsplit('/').next()?;
    Some(RecordKey::managed_policy(&AccountId::parse(account)?, name))
}

/// Parses an attached policy. Policies are validated when they are attached, so a failure is an
/// internal error.
fn parse(document: &str) -> Result<Arc<Policy>, CredentialError> {
    let policy = Policy::parse(document, PolicyKind::Identity);
    policy.map(Arc::new).map_err(|error| {
        let reason = format!("cannot parse an attached policy: {error}");
        RecordError::Internal { reason }.into()
    })
}

fn account(text: &str) -> Result<AccountId, CredentialError> {
    AccountId::parse(text).ok_or_else(|| corrupt("an account ID"))
}

fn corrupt(what: &str) -> CredentialError {
    let reason = format!("{what} is missing or corrupt");
    RecordError::Internal { reason }.into()
}
