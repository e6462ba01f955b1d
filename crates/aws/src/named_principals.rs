//! Whom policies of resources name: users and roles by their ARNs.
//!
//! A policy means those that had the ARNs when it was written. Whoever gets such an ARN later is somebody else, so
//! that nobody wins a right by making a user anew. As on AWS, a policy shows the unique id of who is gone.

use serde_json::Value;
use squorum_identities::{Identities, RecordKey};
use squorum_proto::identity::{NamedPrincipal, Role, User};
use squorum_types::AccountId;

use crate::iam::Holder;
use crate::iam::IamError;
use squorum_iam::PolicyError;

/// The users and roles that a document names, with their unique ids. Whom there is not cannot be named.
pub(crate) fn named_in(
    identities: &impl Identities,
    document: &str,
) -> Result<Vec<NamedPrincipal>, IamError> {
    let mut principals = Vec::new();
    visit_principals(&mut read(document)?, &mut |arn| {
        if arn.starts_with("arn:") && !arn.ends_with(":root") {
            let id = id_of(identities, arn)?.ok_or_else(|| {
                PolicyError(format!("Invalid principal in policy: \"AWS\":\"{arn}\""))
            })?;
            let arn = arn.clone();
            principals.push(NamedPrincipal { arn, id });
        }
        Ok(())
    })?;
    Ok(principals)
}

/// The document as it counts now.
pub(crate) fn current(
    identities: &impl Identities,
    document: &str,
    principals: &[NamedPrincipal],
) -> Result<String, IamError> {
    let mut gone = Vec::new();
    for principal in principals {
        if id_of(identities, &principal.arn)?.as_ref() != Some(&principal.id) {
            gone.push(principal);
        }
    }
    if gone.is_empty() {
        return Ok(document.to_owned());
    }
    let mut document = read(document)?;
    visit_principals(&mut document, &mut |arn| {
        if let Some(principal) = gone.iter().find(|principal| principal.arn == *arn) {
            arn.clone_from(&principal.id);
        }
        Ok(())
    })?;
    Ok(document.to_string())
}

fn read(document: &str) -> Result<Value, IamError> {
    let invalid = |_| PolicyError("This policy contains invalid Json".to_owned());
    Ok(serde_json::from_str(document).map_err(invalid)?)
}

/// Visits whatever statements name under `AWS`.
fn visit_principals(
    document: &mut Value,
    visit: &mut impl FnMut(&mut String) -> Result<(), IamError>,
) -> Result<(), IamError> {
    for statement in one_or_more(document.get_mut("Statement")) {
        for element in ["Principal", "NotPrincipal"] {
            let principals = statement.get_mut(element);
            for name in one_or_more(principals.and_then(|principals| principals.get_mut("AWS"))) {
                if let Value::String(name) = name {
                    visit(name)?;
                }
            }
        }
    }
    Ok(())
}

/// A value that stands alone counts as a list of one.
pub(crate) fn one_or_more(value: Option<&mut Value>) -> &mut [Value] {
    match value {
        Some(Value::Array(values)) => values,
        Some(value) => std::slice::from_mut(value),
        None => &mut [],
    }
}

/// The unique id of a user or a role; that of the role for a session's ARN. `None`: there is nobody by this ARN.
fn id_of(identities: &impl Identities, arn: &str) -> Result<Option<String>, IamError> {
    let parts: Vec<&str> = arn.splitn(6, ':').collect();
    let [_, _, service, _, account, name] = parts[..] else {
        return Ok(None);
    };
    let Some(account) = AccountId::parse(account) else {
        return Ok(None);
    };
    let last = name.rsplit('/').next().unwrap_or_default();
    match (service, name.split('/').next()) {
        ("iam", Some("user")) => id_of_holder::<User>(identities, &account, last, Some(name)),
        ("iam", Some("role")) => id_of_holder::<Role>(identities, &account, last, Some(name)),
        ("sts", Some("assumed-role")) => {
            let role = name.split('/').nth(1).unwrap_or_default();
            id_of_holder::<Role>(identities, &account, role, None)
        }
        _ => Ok(None),
    }
}

/// `path` is the last part of the ARN; a session's has no path.
fn id_of_holder<H: Holder>(
    identities: &impl Identities,
    account: &AccountId,
    name: &str,
    path: Option<&str>,
) -> Result<Option<String>, IamError> {
    let found = identities.get::<H>(&RecordKey::named(H::KIND, account, name))?;
    Ok(found.and_then(|mut found| {
        let entity = found.value.entity();
        let is_it = match path {
            Some(path) => H::arn(entity).ends_with(&format!(":{path}")),
            None => entity.name == name,
        };
        is_it.then(|| entity.id.clone())
    }))
}
