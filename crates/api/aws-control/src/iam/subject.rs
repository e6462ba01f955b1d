//! Loads the user, role or policy that a request refers to, so that the request can be authorized.

use serde_json::Value;
use squorum_aws_protocol::query::model;
use squorum_identities::policy_arn;
use squorum_pipeline::{AccessRequest, Resource};
use squorum_proto::identity::{AccessKeyOwner, Entity, Role, Tag, User};
use squorum_records::RecordKey;
use squorum_types::Caller;

use super::context::Context;
use super::entity_kind::EntityKind;
use super::error::IamError;
use super::generated::Action;

/// The user, role or policy that an action applies to. A subject can be built even if the entity
/// does not exist.
#[derive(Clone, Debug, Default)]
pub(crate) struct Subject {
    pub(crate) arn: String,
    pub(crate) tags: Vec<Tag>,
    pub(crate) permissions_boundary: String,
}

impl Subject {
    pub(super) fn load(
        context: &Context<'_>,
        action: Action,
        request: &Value,
    ) -> Result<Subject, IamError> {
        subject(context, action, request)
    }

    pub(crate) fn from_arn(arn: String) -> Subject {
        Subject {
            arn,
            ..Subject::default()
        }
    }

    pub(crate) fn describe<'a>(&'a self, caller: &'a Caller, request: &Value) -> AccessRequest<'a> {
        let kind = match self.arn.split([':', '/']).nth(5) {
            Some("role") => "AWS::IAM::Role",
            Some("policy") => "AWS::IAM::ManagedPolicy",
            _ => "AWS::IAM::User",
        };
        let account = caller.account.as_str();
        let mut resource = Resource::new(kind, self.arn.clone(), account, &caller.region);
        let pair = |tag: &Tag| (tag.key.clone(), tag.value.clone());
        resource.tags = Some(Box::new(move || Ok(self.tags.iter().map(pair).collect())));
        let mut access = AccessRequest::from(resource);
        access.keys = model::tag_condition_keys(request);
        // Set the `iam:PermissionsBoundary` condition key to the boundary given in the request. If
        // the request does not give one, use the current boundary of the user or role.
        let boundary = text(request, "PermissionsBoundary").unwrap_or(&self.permissions_boundary);
        if !boundary.is_empty() {
            access.keys.add("iam:permissionsboundary", boundary);
        }
        if let Some(arn) = text(request, "PolicyArn") {
            access.keys.add("iam:policyarn", arn);
        }
        access
    }

    /// Returns the ARN that the user will have after `UpdateUser`.
    pub(super) fn renamed_arn(&self, request: &Value) -> String {
        let arn = &self.arn;
        let name = arn.rfind('/').map_or(arn.len(), |slash| slash + 1);
        let path = arn.find('/').unwrap_or(name);
        let new_path = text(request, "NewPath").unwrap_or(&arn[path..name]);
        let new_name = text(request, "NewUserName").unwrap_or(&arn[name..]);
        [&arn[..path], new_path, new_name].concat()
    }
}

fn subject(context: &Context<'_>, action: Action, request: &Value) -> Result<Subject, IamError> {
    let text = |name| text(request, name);
    let has = |name: &str| action.members().iter().any(|member| member.name == name);
    let account = context.account().as_str();
    let path_subject = |kind: &str| {
        let path = text("PathPrefix").unwrap_or("/");
        Subject::from_arn(format!("arn:aws:iam::{account}:{kind}{path}"))
    };
    Ok(match action {
        Action::CreateUser => created::<User>(account, text("Path"), text("UserName")),
        Action::CreateRole => created::<Role>(account, text("Path"), text("RoleName")),
        Action::CreatePolicy => {
            let path = text("Path").unwrap_or("/");
            let name = text("PolicyName").unwrap_or_default();
            Subject::from_arn(policy_arn(account, path, name))
        }
        Action::ListUsers => path_subject("user"),
        Action::ListRoles => path_subject("role"),
        Action::ListPolicies => path_subject("policy"),
        Action::GetAccessKeyLastUsed => {
            let key = RecordKey::access_key_owner(text("AccessKeyId").unwrap_or_default());
            match context
                .get::<AccessKeyOwner>(&key)?
                .filter(|key_owner| key_owner.account == account)
            {
                Some(key_owner) if key_owner.user.is_empty() => {
                    Subject::from_arn(format!("arn:aws:iam::{account}:root"))
                }
                Some(key_owner) => existing::<User>(context, &key_owner.user)?,
                None => Subject::from_arn("*".to_owned()),
            }
        }
        _ if has("RoleName") => existing::<Role>(context, text("RoleName").unwrap_or_default())?,
        _ if has("UserName") => match context.user_name(text("UserName"))? {
            Some(name) => existing::<User>(context, name)?,
            None => Subject::from_arn(context.credential.principal.arn()),
        },
        _ if has("PolicyArn") => existing_policy(context, text("PolicyArn").unwrap_or_default())?,
        _ => simulated(context, text("PolicySourceArn").unwrap_or("*"))?,
    })
}

/// Looks up the user or role that a policy simulation is run for.
fn simulated(context: &Context<'_>, arn: &str) -> Result<Subject, IamError> {
    let name = arn.rsplit('/').next().unwrap_or_default();
    let found = match arn.split([':', '/']).nth(5) {
        Some("user") => Some(existing::<User>(context, name)?),
        Some("role") => Some(existing::<Role>(context, name)?),
        _ => None,
    };
    let found = found.filter(|found| found.arn == arn);
    Ok(found.unwrap_or_else(|| Subject::from_arn(arn.to_owned())))
}

/// Returns the subject for a user or role that does not exist yet.
fn created<H: EntityKind>(account: &str, path: Option<&str>, name: Option<&str>) -> Subject {
    Subject::from_arn(H::arn(&Entity {
        account: account.to_owned(),
        name: name.unwrap_or_default().to_owned(),
        path: path.unwrap_or("/").to_owned(),
        ..Entity::default()
    }))
}

/// Looks up the user or role that a request applies to. This succeeds even if the user or role does
/// not exist. Returning an error before authorization would let unauthorized callers discover which
/// names exist.
fn existing<H: EntityKind>(context: &Context<'_>, name: &str) -> Result<Subject, IamError> {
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

fn existing_policy(context: &Context<'_>, arn: &str) -> Result<Subject, IamError> {
    let tags = match context.policy(arn) {
        Ok(policy) => policy.tags,
        Err(IamError::NoSuchPolicy { .. } | IamError::UnsupportedPolicy { .. }) => Vec::new(),
        Err(error) => return Err(error),
    };
    Ok(Subject {
        tags,
        ..Subject::from_arn(arn.to_owned())
    })
}

fn text<'a>(request: &'a Value, name: &str) -> Option<&'a str> {
    request.get(name)?.as_str()
}
