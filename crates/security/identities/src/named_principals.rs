//! Binds the users and roles in a resource-based policy to their unique IDs.
//!
//! An ARN in a policy refers to the principal that had the ARN when the policy was saved. This
//! means that if a user is deleted and another is created with the same name, the new user does not
//! inherit any access. As on AWS, once a principal has been deleted, its ARN in the policy is
//! replaced with its unique ID.

use serde_json::Value;
use squorum_policy::PolicyError;
use squorum_proto::identity::{Entity, NamedPrincipal, QueuePrincipals, Role, User};
use squorum_records::TypedRecords;
use squorum_records::{RecordError, RecordKey, Records};
use squorum_types::service::QueueInfo;
use squorum_types::{AccountId, PolicyPrincipal};
use thiserror::Error;

use crate::{role_arn, user_arn};

#[derive(Clone, Debug, PartialEq, Eq, Error)]
pub enum BindError {
    #[error(transparent)]
    Policy(#[from] PolicyError),
    #[error(transparent)]
    Store(#[from] RecordError),
}

/// Returns the ARN and unique ID of each user and role in a policy. Fails if one of them does not
/// exist.
pub fn bind(records: &dyn Records, policy: &str) -> Result<Vec<NamedPrincipal>, BindError> {
    let invalid = |_| PolicyError("This policy contains invalid Json".to_owned());
    let mut document: Value = serde_json::from_str(policy).map_err(invalid)?;
    let mut principals = Vec::new();
    for arn in aws_principals(&mut document) {
        if arn.starts_with("arn:") && !arn.ends_with(":root") {
            let id = unique_id(records, arn)?.ok_or_else(|| {
                PolicyError(format!("Invalid principal in policy: \"AWS\":\"{arn}\""))
            })?;
            let arn = arn.clone();
            principals.push(NamedPrincipal { arn, id });
        }
    }
    Ok(principals)
}

/// Returns the policy as it should currently be enforced. If a user or role in the policy has been
/// deleted, its ARN is replaced with its old unique ID.
pub fn effective(
    records: &dyn Records,
    policy: &str,
    principals: &[NamedPrincipal],
) -> Result<String, RecordError> {
    let mut deleted = Vec::new();
    for principal in principals {
        if unique_id(records, &principal.arn)?.as_ref() != Some(&principal.id) {
            deleted.push(principal);
        }
    }
    if deleted.is_empty() {
        return Ok(policy.to_owned());
    }
    // A policy that was stored while authentication was disabled may not be valid JSON.
    let Ok(mut document) = serde_json::from_str::<Value>(policy) else {
        return Ok(policy.to_owned());
    };
    for arn in aws_principals(&mut document) {
        if let Some(principal) = deleted.iter().find(|principal| principal.arn == *arn) {
            arn.clone_from(&principal.id);
        }
    }
    Ok(document.to_string())
}

/// Applies [`effective`] to a queue's policy. Returns `None` if the queue has no policy.
pub fn effective_for_queue(
    records: &dyn Records,
    queue: &QueueInfo,
) -> Result<Option<String>, RecordError> {
    let Some(policy) = &queue.attributes.policy else {
        return Ok(None);
    };
    let stored = queue.attributes.policy_principals.iter().cloned();
    let mut principals: Vec<_> = stored
        .map(|PolicyPrincipal { arn, id }| NamedPrincipal { arn, id })
        .collect();
    if principals.is_empty() {
        // Before feature level 6, a queue's principals were stored in a separate record, so fall
        // back to that record.
        let key = RecordKey::queue_principals(&queue.arn().to_string());
        let record = records.get::<QueuePrincipals>(&key)?;
        principals = record.map(|it| it.value.principals).unwrap_or_default();
    }
    effective(records, policy, &principals).map(Some)
}

/// Returns an iterator over the `AWS` principals that appear in the policy's `Principal` and
/// `NotPrincipal` elements.
pub fn aws_principals(document: &mut Value) -> impl Iterator<Item = &mut String> {
    let statements = one_or_more(document.get_mut("Statement")).iter_mut();
    let elements = statements.filter_map(Value::as_object_mut).flatten();
    let principals =
        elements.filter(|(name, _)| matches!(name.as_str(), "Principal" | "NotPrincipal"));
    let names = principals.flat_map(|(_, principal)| one_or_more(principal.get_mut("AWS")));
    names.filter_map(|name| match name {
        Value::String(name) => Some(name),
        _ => None,
    })
}

/// Returns the elements of a JSON array. Any other value is treated as an array with one element.
pub fn one_or_more(value: Option<&mut Value>) -> &mut [Value] {
    match value {
        Some(Value::Array(values)) => values,
        Some(value) => std::slice::from_mut(value),
        None => &mut [],
    }
}

/// Returns the unique ID of the user or role with this ARN. For a role session ARN, returns the ID
/// of the role.
fn unique_id(records: &dyn Records, arn: &str) -> Result<Option<String>, RecordError> {
    let parts: Vec<&str> = arn.splitn(6, ':').collect();
    let [_, _, service, _, account, path] = parts[..] else {
        return Ok(None);
    };
    let Some(account) = AccountId::parse(account) else {
        return Ok(None);
    };
    let role = |name| -> Result<Option<Entity>, RecordError> {
        let role = records.get::<Role>(&RecordKey::role(&account, name))?;
        Ok(role.and_then(|role| role.value.entity))
    };
    let has_path = |arn: String| arn.ends_with(&format!(":{path}"));
    let name = path.rsplit('/').next().unwrap_or_default();
    let entity = match (service, path.split('/').next()) {
        ("iam", Some("user")) => {
            let user = records.get::<User>(&RecordKey::user(&account, name))?;
            let user = user.and_then(|user| user.value.entity);
            user.filter(|user| has_path(user_arn(user)))
        }
        ("iam", Some("role")) => role(name)?.filter(|role| has_path(role_arn(role))),
        ("sts", Some("assumed-role")) => {
            let name = path.split('/').nth(1).unwrap_or_default();
            role(name)?.filter(|role| role.name == name)
        }
        _ => None,
    };
    Ok(entity.map(|entity| entity.id))
}
