//! Which rights a call needs, and on whom.

use std::borrow::Cow;

use serde_json::Value;
use squorum_iam::KeyValue;
use squorum_identities::{Identities, RecordKey, policy_arn};
use squorum_proto::identity::{Entity, KeyHolder, Role, Tag, User};

use super::action_keys::ActionKeys;
use super::context::Context;
use super::error::IamError;
use super::generated::Action;
use super::holder::Holder;
use super::permission::Permission;

/// What a call is about, as conditions may ask for it.
#[derive(Clone, Debug, Default)]
struct Subject {
    arn: String,
    tags: Vec<Tag>,
    permissions_boundary: String,
}

/// One for each thing that the caller needs a right on.
pub(crate) fn needed(
    context: &Context<'_, impl Identities>,
    action: Action,
    request: &Value,
) -> Result<Vec<Permission>, IamError> {
    let name = action.as_str();
    let subject = subject(context, action, request)?;
    let permission = |action: String, resource: &str| Permission {
        action,
        resource: resource.to_owned(),
        keys: keys(request, &subject),
    };
    let mut needed = vec![permission(format!("iam:{name}"), &subject.arn)];
    // Whoever creates something with tags has to be allowed to tag it.
    if let (Some(kind), Some(_)) = (name.strip_prefix("Create"), request.get("Tags")) {
        needed.push(permission(format!("iam:Tag{kind}"), &subject.arn));
    }
    // Whoever renames a user needs the right on both names.
    if action == Action::UpdateUser {
        needed.push(permission(
            format!("iam:{name}"),
            &renamed(&subject.arn, request),
        ));
    }
    Ok(needed)
}

/// The ARN that a user has after `UpdateUser`.
fn renamed(arn: &str, request: &Value) -> String {
    let name = arn.rfind('/').map_or(arn.len(), |slash| slash + 1);
    let path = arn.find('/').unwrap_or(name);
    let new_path = text(request, "NewPath").unwrap_or(&arn[path..name]);
    let new_name = text(request, "NewUserName").unwrap_or(&arn[name..]);
    [&arn[..path], new_path, new_name].concat()
}

fn subject(
    context: &Context<'_, impl Identities>,
    action: Action,
    request: &Value,
) -> Result<Subject, IamError> {
    let text = |name| text(request, name);
    let has = |name: &str| action.members().iter().any(|member| member.name == name);
    let account = context.account().as_str();
    let below = |kind: &str| {
        let path = text("PathPrefix").unwrap_or("/");
        Subject::of_arn(format!("arn:aws:iam::{account}:{kind}{path}"))
    };
    Ok(match action {
        Action::CreateUser => created::<User>(account, text("Path"), text("UserName")),
        Action::CreateRole => created::<Role>(account, text("Path"), text("RoleName")),
        Action::CreatePolicy => {
            let path = text("Path").unwrap_or("/");
            let name = text("PolicyName").unwrap_or_default();
            Subject::of_arn(policy_arn(account, path, name))
        }
        Action::ListUsers => below("user"),
        Action::ListRoles => below("role"),
        Action::ListPolicies => below("policy"),
        Action::GetAccessKeyLastUsed => {
            let key = RecordKey::key_holder(text("AccessKeyId").unwrap_or_default());
            match context
                .get::<KeyHolder>(&key)?
                .filter(|holder| holder.account == account)
            {
                Some(holder) if holder.user.is_empty() => {
                    Subject::of_arn(format!("arn:aws:iam::{account}:root"))
                }
                Some(holder) => existing::<User>(context, &holder.user)?,
                None => Subject::of_arn("*".to_owned()),
            }
        }
        _ if has("RoleName") => existing::<Role>(context, text("RoleName").unwrap_or_default())?,
        _ if has("UserName") => match context.user_name(text("UserName"))? {
            Some(name) => existing::<User>(context, name)?,
            None => Subject::of_arn(context.caller.credential.principal.arn()),
        },
        _ if has("PolicyArn") => existing_policy(context, text("PolicyArn").unwrap_or_default())?,
        _ => Subject::of_arn(text("PolicySourceArn").unwrap_or("*").to_owned()),
    })
}

impl Subject {
    fn of_arn(arn: String) -> Subject {
        Subject {
            arn,
            ..Subject::default()
        }
    }
}

/// A user or a role that is not there yet.
fn created<H: Holder>(account: &str, path: Option<&str>, name: Option<&str>) -> Subject {
    Subject::of_arn(H::arn(&Entity {
        account: account.to_owned(),
        name: name.unwrap_or_default().to_owned(),
        path: path.unwrap_or("/").to_owned(),
        ..Entity::default()
    }))
}

/// A user or a role as he is. Whoever may not see him does not learn whether he is there.
fn existing<H: Holder>(
    context: &Context<'_, impl Identities>,
    name: &str,
) -> Result<Subject, IamError> {
    let mut found = match context.find::<H>(name) {
        Ok((_, found)) => found.value,
        Err(IamError::NoSuchEntity { .. }) => {
            return Ok(created::<H>(context.account().as_str(), None, Some(name)));
        }
        Err(error) => return Err(error),
    };
    let entity = std::mem::take(found.entity());
    Ok(Subject {
        arn: H::arn(&entity),
        tags: entity.tags,
        permissions_boundary: entity.permissions_boundary,
    })
}

fn existing_policy(context: &Context<'_, impl Identities>, arn: &str) -> Result<Subject, IamError> {
    let tags = match context.policy(arn) {
        Ok(policy) => policy.tags,
        Err(IamError::NoSuchPolicy { .. } | IamError::UnsupportedPolicy { .. }) => Vec::new(),
        Err(error) => return Err(error),
    };
    Ok(Subject {
        tags,
        ..Subject::of_arn(arn.to_owned())
    })
}

fn keys(request: &Value, subject: &Subject) -> ActionKeys {
    let mut keys = ActionKeys::default();
    for tag in &subject.tags {
        let key = tag.key.to_lowercase();
        keys.add(format!("aws:resourcetag/{key}"), &tag.value);
        keys.add(format!("iam:resourcetag/{key}"), &tag.value);
    }
    let list = |name| {
        let list = request.get(name).and_then(Value::as_array);
        list.into_iter().flatten()
    };
    let mut tag_keys = Vec::new();
    for tag in list("Tags") {
        let key = text(tag, "Key").unwrap_or_default();
        let value = text(tag, "Value").unwrap_or_default();
        keys.add(format!("aws:requesttag/{}", key.to_lowercase()), value);
        tag_keys.push(Cow::Owned(key.to_owned()));
    }
    let removed = list("TagKeys").filter_map(Value::as_str);
    tag_keys.extend(removed.map(|key| Cow::Owned(key.to_owned())));
    if !tag_keys.is_empty() {
        let tag_keys = KeyValue::Set(tag_keys);
        keys.0.push(("aws:tagkeys".to_owned(), tag_keys));
    }
    // The boundary that the user or the role gets, else the one that he has.
    let boundary = text(request, "PermissionsBoundary").unwrap_or(&subject.permissions_boundary);
    if !boundary.is_empty() {
        keys.add("iam:permissionsboundary", boundary);
    }
    if let Some(arn) = text(request, "PolicyArn") {
        keys.add("iam:policyarn", arn);
    }
    keys
}

fn text<'a>(request: &'a Value, name: &str) -> Option<&'a str> {
    request.get(name)?.as_str()
}
