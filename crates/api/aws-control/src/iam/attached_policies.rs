//! Actions that attach managed policies to users and roles, or set a permissions boundary.

use serde::Deserialize;
use serde_json::{Value, json};
use squorum_records::Change;
use squorum_records::TypedRecords;

use super::context::Context;
use super::entity_kind::EntityKind;
use super::error::IamError;
use super::paging::Paging;

const ATTACHED_MAX: usize = 10;

#[derive(Debug, Deserialize)]
#[serde(rename_all = "PascalCase")]
pub(super) struct Attachment {
    #[serde(alias = "UserName", alias = "RoleName")]
    entity_name: String,
    policy_arn: String,
}

#[derive(Debug, Deserialize)]
#[serde(rename_all = "PascalCase")]
pub(super) struct ListAttached {
    #[serde(alias = "UserName", alias = "RoleName")]
    entity_name: String,
    path_prefix: Option<String>,
    #[serde(flatten)]
    paging: Paging,
}

#[derive(Debug, Deserialize)]
#[serde(rename_all = "PascalCase")]
pub(super) struct Boundary {
    #[serde(alias = "UserName", alias = "RoleName")]
    entity_name: String,
    #[serde(default)]
    permissions_boundary: String,
}

/// Attaches a managed policy to a user or role. Does nothing if the policy is already attached.
pub(super) async fn attach<H: EntityKind>(
    context: &Context<'_>,
    request: Attachment,
) -> Result<Value, IamError> {
    let arn = &request.policy_arn;
    let attached = context.identities.update(|| {
        let (key, mut found) = context.find::<H>(&request.entity_name)?;
        let change = context.adjust_attachment_count(Change::default(), arn, 1)?;
        let policies = &mut found.value.entity().attached_policies;
        if policies.contains(arn) {
            return Ok((Change::default(), Value::Null));
        }
        if policies.len() >= ATTACHED_MAX {
            return Err(IamError::Quota {
                quota: H::ATTACHED_QUOTA,
                limit: ATTACHED_MAX,
            });
        }
        policies.push(arn.clone());
        Ok((change.put(&key, &found), Value::Null))
    });
    attached.await
}

pub(super) async fn detach<H: EntityKind>(
    context: &Context<'_>,
    request: Attachment,
) -> Result<Value, IamError> {
    let arn = &request.policy_arn;
    let detached = context.identities.update(|| {
        let (key, mut found) = context.find::<H>(&request.entity_name)?;
        let policies = &mut found.value.entity().attached_policies;
        if !policies.contains(arn) {
            return Err(IamError::NoSuchPolicy { arn: arn.clone() });
        }
        policies.retain(|attached| attached != arn);
        let change = context.adjust_attachment_count(Change::default(), arn, -1)?;
        Ok((change.put(&key, &found), Value::Null))
    });
    detached.await
}

pub(super) fn list<H: EntityKind>(
    context: &Context<'_>,
    request: &ListAttached,
) -> Result<Value, IamError> {
    let (_, mut found) = context.find::<H>(&request.entity_name)?;
    let prefix = request.path_prefix.as_deref().unwrap_or("/");
    let attached = found.value.entity().attached_policies.iter();
    let attached = attached.filter_map(|arn| {
        let (_, path) = arn.split_once(":policy")?;
        let (path, name) = path.split_at(path.rfind('/')? + 1);
        path.starts_with(prefix)
            .then(|| json!({"PolicyName": name, "PolicyArn": arn}))
    });
    request.paging.page_by_index("AttachedPolicies", attached)
}

/// Sets the permissions boundary of a user or role, or removes the boundary if the request does not
/// specify one.
pub(super) async fn set_boundary<H: EntityKind>(
    context: &Context<'_>,
    request: Boundary,
) -> Result<Value, IamError> {
    let set = context.identities.update(|| {
        let (key, mut found) = context.find::<H>(&request.entity_name)?;
        let new = request.permissions_boundary.clone();
        let old = std::mem::replace(&mut found.value.entity().permissions_boundary, new.clone());
        if old == new {
            return Ok((Change::default(), Value::Null));
        }
        let mut change = Change::default();
        for (arn, difference) in [(new, 1), (old, -1)] {
            if !arn.is_empty() {
                change = context.adjust_boundary_count(change, &arn, difference)?;
            }
        }
        Ok((change.put(&key, &found), Value::Null))
    });
    set.await
}
