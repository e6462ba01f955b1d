//! The principal on whose behalf background work runs, long after the request that started it.

use std::collections::HashMap;

use squorum_policy::{Identity, Principal};
use squorum_proto::identity::{Entity, Role, SessionToken, User};
use squorum_proto::push::Mapping;
use squorum_records::TypedRecords;
use squorum_records::{RecordError, RecordKey, RecordKind, Records};
use squorum_types::{AccountId, PolicyPrincipal, Timestamp};

use crate::resolve::apply_session;
use crate::{Credential, CredentialError, role_principal, user_principal};

const PAGE_LENGTH: usize = 256;

/// A user or role session with its current policies. Unlike a credential, an owner does not expire.
#[derive(Clone, Debug)]
pub struct Owner {
    pub principal: Principal,
    /// Whether the user or role has been deleted. The principal then has no policies, but a
    /// resource's policy can still deny it.
    pub is_deleted: bool,
    /// Whether the user or role has been deleted or has no policies left. IAM deletes the policies
    /// first, so a `Deny` in them would otherwise be lifted until the deletion is complete.
    pub is_removed: bool,
    /// Whether the principal has all the tags and the source identity that its requests had.
    pub has_known_tags: bool,
}

impl Owner {
    /// Returns the description to store for a caller. It grants no access by itself.
    pub fn describe(credential: &Credential) -> SessionToken {
        match (&credential.session, &credential.principal.identity) {
            (Some(session), _) => SessionToken {
                access_key_id: String::new(),
                source_access_key_id: String::new(),
                ..SessionToken::clone(session)
            },
            (None, Identity::User { name, id, .. }) => SessionToken {
                user: name.clone(),
                entity_id: id.clone(),
                ..SessionToken::default()
            },
            (None, _) => SessionToken::default(),
        }
    }

    /// Looks up the owner that had `arn` at the time `as_of`, using the result of
    /// [`describe`](Self::describe) if it was stored. Work that was started without authentication
    /// belongs to the root user of `account`.
    pub fn resolve(
        records: &dyn Records,
        account: &AccountId,
        (arn, as_of): (&str, Timestamp),
        stored: Option<&SessionToken>,
    ) -> Result<Owner, CredentialError> {
        let token = stored.cloned().unwrap_or_else(|| parse_arn(arn));
        let is_root = token.user.is_empty() && token.role.is_empty();
        let entity = match is_root {
            true => None,
            false => find_entity(records, account, &token, as_of)?,
        };
        let is_deleted = !is_root && entity.is_none();
        let is_removed = !is_root && !has_policies(entity.as_ref());
        let mut principal = match entity {
            Some(user) if token.role.is_empty() => user_principal(records, &user)?,
            Some(role) => role_principal(records, &role, &token.session_name)?,
            None if is_root => Principal::root(account.as_str()),
            None => Principal::without_policies(account.to_string(), former(account, arn, &token)),
        };
        apply_session(records, &token, &mut principal)?;
        Ok(Owner {
            principal,
            is_deleted,
            is_removed,
            has_known_tags: !is_deleted && (stored.is_some() || token.role.is_empty()),
        })
    }

    /// Returns the principal to evaluate against a policy that names `principals`.
    ///
    /// A policy refers to a deleted user or role by its unique ID. If that ID was not stored, we take
    /// it from the policy, so that deleting the owner does not lift a `Deny` that names it.
    pub fn as_named_in(&self, principals: &[PolicyPrincipal]) -> Principal {
        let mut principal = self.principal.clone();
        let (arn, id, role) = match &mut principal.identity {
            Identity::User { arn, id, .. } => (arn, id, None),
            Identity::Session {
                arn,
                role_arn,
                role_id,
                ..
            } => (arn, role_id, Some(without_path(role_arn))),
            _ => return principal,
        };
        let is_match =
            |it: &&PolicyPrincipal| it.arn == *arn || role == Some(without_path(&it.arn));
        if let Some(named) = principals.iter().find(is_match).filter(|_| id.is_empty()) {
            id.clone_from(&named.id);
        }
        principal
    }
}

/// Determines [`Owner::is_removed`] for many mappings, and looks up each stored owner only once.
#[derive(Debug, Default)]
pub struct OwnerRemovals {
    by_entity_id: HashMap<String, bool>,
}

impl OwnerRemovals {
    /// Returns whether the owner has been removed, or `None` for the root user, which cannot be.
    pub fn is_removed(
        &mut self,
        records: &dyn Records,
        mapping: &Mapping,
    ) -> Result<Option<bool>, RecordError> {
        let parsed = parse_arn(&mapping.principal);
        let token = mapping.owner.as_ref().unwrap_or(&parsed);
        let is_root = token.user.is_empty() && token.role.is_empty();
        let Some(account) = AccountId::parse(&mapping.account).filter(|_| !is_root) else {
            return Ok(None);
        };
        if let Some(known) = self.by_entity_id.get(&token.entity_id) {
            return Ok(Some(*known));
        }
        let entity = find_entity(records, &account, token, Timestamp(mapping.modified_at_ms))?;
        let is_removed = !has_policies(entity.as_ref());
        if !token.entity_id.is_empty() {
            (self.by_entity_id).insert(token.entity_id.clone(), is_removed);
        }
        Ok(Some(is_removed))
    }
}

fn has_policies(entity: Option<&Entity>) -> bool {
    entity.is_some_and(|it| !it.inline_policies.is_empty() || !it.attached_policies.is_empty())
}

/// Splits an ARN into the parts before and after its IAM path.
fn without_path(arn: &str) -> (&str, &str) {
    let (prefix, path) = arn.split_once('/').unwrap_or((arn, ""));
    (prefix, path.rsplit('/').next().unwrap_or_default())
}

/// Extracts the names from the ARN of a user or a role session.
fn parse_arn(arn: &str) -> SessionToken {
    let resource = arn.splitn(6, ':').nth(5).unwrap_or_default();
    let mut token = SessionToken::default();
    match Vec::from_iter(resource.split('/'))[..] {
        ["user", .., name] => name.clone_into(&mut token.user),
        ["assumed-role", role, session] => {
            (token.role, token.session_name) = (role.to_owned(), session.to_owned());
        }
        _ => {}
    }
    token
}

fn find_entity(
    records: &dyn Records,
    account: &AccountId,
    token: &SessionToken,
    as_of: Timestamp,
) -> Result<Option<Entity>, RecordError> {
    // A later user or role with the same name is a different principal.
    let is_same = |entity: &Entity| match token.entity_id.as_str() {
        "" => entity.created_at_ms <= as_of.0,
        id => entity.id == id,
    };
    if !token.role.is_empty() {
        let role = records.get::<Role>(&RecordKey::role(account, &token.role))?;
        return Ok(role.and_then(|it| it.value.entity).filter(is_same));
    }
    let user = records.get::<User>(&RecordKey::user(account, &token.user))?;
    let user = user.and_then(|it| it.value.entity).filter(is_same);
    if user.is_some() || token.entity_id.is_empty() {
        return Ok(user);
    }
    // The user may have been renamed.
    let (all, mut after) = (RecordKey::named(RecordKind::User, account, ""), None);
    loop {
        let page = records.list::<User>(&all, after.as_ref(), PAGE_LENGTH)?;
        let users = Vec::from_iter(page.into_iter().filter_map(|it| it.value.entity));
        after = users.last().map(|it| RecordKey::user(account, &it.name));
        let user = users.into_iter().find(is_same);
        if user.is_some() || after.is_none() {
            return Ok(user);
        }
    }
}

/// Returns the identity that a deleted user or role had. The path of a role is not known.
fn former(account: &AccountId, arn: &str, token: &SessionToken) -> Identity {
    let (arn, id) = (arn.to_owned(), token.entity_id.clone());
    match token.role.as_str() {
        "" => Identity::User {
            name: token.user.clone(),
            arn,
            id,
        },
        role => Identity::Session {
            arn,
            role_arn: format!("arn:aws:iam::{account}:role/{role}"),
            role_id: id,
            session: token.session_name.clone(),
        },
    }
}
