use serde::Deserialize;
use serde_json::{Value, json};
use squorum_proto::identity::Role;

use super::context::Context;
use super::entities::{self, Listing, NewEntity};
use super::entity_kind::EntityKind;
use super::error::IamError;
use super::{formatting, trust};

const SESSION_SECONDS_DEFAULT: u32 = 3_600;

#[derive(Debug, Deserialize)]
#[serde(rename_all = "PascalCase")]
pub(super) struct NewRole {
    #[serde(flatten)]
    entity: NewEntity,
    assume_role_policy_document: String,
    #[serde(default)]
    description: String,
    max_session_duration: Option<u32>,
}

#[derive(Debug, Deserialize)]
#[serde(rename_all = "PascalCase")]
pub(super) struct RoleRequest {
    role_name: String,
}

#[derive(Debug, Deserialize)]
#[serde(rename_all = "PascalCase")]
pub(super) struct UpdateRole {
    role_name: String,
    description: Option<String>,
    max_session_duration: Option<u32>,
}

#[derive(Debug, Deserialize)]
#[serde(rename_all = "PascalCase")]
pub(super) struct UpdateTrust {
    role_name: String,
    policy_document: String,
}

pub(super) async fn create(context: &Context<'_>, request: NewRole) -> Result<Value, IamError> {
    let complete = |role: &mut Role| {
        role.description.clone_from(&request.description);
        let seconds = request.max_session_duration;
        role.session_seconds_max = seconds.unwrap_or(SESSION_SECONDS_DEFAULT);
        let document = &request.assume_role_policy_document;
        trust::set(context.identities, role, document)
    };
    let role = entities::create::<Role>(context, &request.entity, complete).await?;
    let mut rendered = render_full(context, role)?;
    // AWS omits these two fields from the CreateRole response, even if the request sets them.
    rendered["Description"] = Value::Null;
    rendered["MaxSessionDuration"] = Value::Null;
    Ok(json!({"Role": rendered}))
}

pub(super) fn get(context: &Context<'_>, request: &RoleRequest) -> Result<Value, IamError> {
    let (_, found) = context.find::<Role>(&request.role_name)?;
    let mut rendered = render_full(context, found.value)?;
    // We do not track when a role was last used, so always return an empty object, as AWS does for
    // a role that has never been used.
    rendered["RoleLastUsed"] = json!({});
    Ok(json!({"Role": rendered}))
}

pub(super) fn list(context: &Context<'_>, request: &Listing) -> Result<Value, IamError> {
    entities::list::<Role>(context, request, "Roles", |role| {
        let rendered = entities::render::<Role>(role.entity());
        with_details(context, role, rendered)
    })
}

/// Updates a role. Fields that the request omits are left unchanged.
pub(super) async fn update(context: &Context<'_>, request: &UpdateRole) -> Result<Value, IamError> {
    let edited = context.edit::<Role>(&request.role_name, |role| {
        if let Some(description) = &request.description {
            role.description.clone_from(description);
        }
        if let Some(seconds) = request.max_session_duration {
            role.session_seconds_max = seconds;
        }
        Ok(())
    });
    edited.await?;
    Ok(json!({}))
}

pub(super) async fn update_description(
    context: &Context<'_>,
    request: UpdateRole,
) -> Result<Value, IamError> {
    update(context, &request).await?;
    let (_, found) = context.find::<Role>(&request.role_name)?;
    let mut rendered = render_full(context, found.value)?;
    rendered["MaxSessionDuration"] = Value::Null;
    Ok(json!({"Role": rendered}))
}

pub(super) async fn update_trust(
    context: &Context<'_>,
    request: UpdateTrust,
) -> Result<Value, IamError> {
    let edited = context.edit::<Role>(&request.role_name, |role| {
        trust::set(context.identities, role, &request.policy_document)
    });
    edited.await
}

pub(super) async fn delete(context: &Context<'_>, request: RoleRequest) -> Result<Value, IamError> {
    entities::delete::<Role>(context, &request.role_name, |_| Ok(())).await
}

fn render_full(context: &Context<'_>, mut role: Role) -> Result<Value, IamError> {
    let rendered = entities::render_full::<Role>(role.entity());
    with_details(context, &role, rendered)
}

/// Adds the role-specific fields to a rendered entity.
fn with_details(
    context: &Context<'_>,
    role: &Role,
    mut rendered: Value,
) -> Result<Value, IamError> {
    let trust_policy = trust::current(context.identities, role)?;
    rendered["AssumeRolePolicyDocument"] = formatting::document(&trust_policy);
    rendered["MaxSessionDuration"] = role.session_seconds_max.into();
    if !role.description.is_empty() {
        rendered["Description"] = role.description.as_str().into();
    }
    Ok(rendered)
}
