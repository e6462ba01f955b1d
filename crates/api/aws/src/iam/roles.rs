use serde::Deserialize;
use serde_json::{Value, json};
use squorum_proto::identity::Role;
use squorum_records::Records;

use super::context::Context;
use super::entities::{self, Listing, NewEntity};
use super::error::IamError;
use super::holder::Holder;
use super::{shown, trust};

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
pub(super) struct RoleNamed {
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

pub(super) async fn create(
    context: &Context<'_, impl Records>,
    request: NewRole,
) -> Result<Value, IamError> {
    let complete = |role: &mut Role| {
        role.description.clone_from(&request.description);
        let seconds = request.max_session_duration;
        role.session_seconds_max = seconds.unwrap_or(SESSION_SECONDS_DEFAULT);
        let document = &request.assume_role_policy_document;
        trust::set(context.identities, role, document)
    };
    let role = entities::create::<Role>(context, &request.entity, complete).await?;
    let mut shown = shown_whole(context, role)?;
    // AWS omits these two fields from the CreateRole response, even if the request sets them.
    shown["Description"] = Value::Null;
    shown["MaxSessionDuration"] = Value::Null;
    Ok(json!({"Role": shown}))
}

pub(super) fn get(
    context: &Context<'_, impl Records>,
    request: &RoleNamed,
) -> Result<Value, IamError> {
    let (_, found) = context.find::<Role>(&request.role_name)?;
    let mut shown = shown_whole(context, found.value)?;
    // Squorum does not track role usage, so it always returns the value that AWS returns for an
    // unused role.
    shown["RoleLastUsed"] = json!({});
    Ok(json!({"Role": shown}))
}

pub(super) fn list(
    context: &Context<'_, impl Records>,
    request: &Listing,
) -> Result<Value, IamError> {
    entities::list::<Role>(context, request, "Roles", |role| {
        let shown = entities::shown::<Role>(role.entity());
        with_details(context, role, shown)
    })
}

/// Updates a role. Fields that the request omits are left unchanged.
pub(super) async fn update(
    context: &Context<'_, impl Records>,
    request: &UpdateRole,
) -> Result<Value, IamError> {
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
    context: &Context<'_, impl Records>,
    request: UpdateRole,
) -> Result<Value, IamError> {
    update(context, &request).await?;
    let (_, found) = context.find::<Role>(&request.role_name)?;
    let mut shown = shown_whole(context, found.value)?;
    shown["MaxSessionDuration"] = Value::Null;
    Ok(json!({"Role": shown}))
}

pub(super) async fn update_trust(
    context: &Context<'_, impl Records>,
    request: UpdateTrust,
) -> Result<Value, IamError> {
    let edited = context.edit::<Role>(&request.role_name, |role| {
        trust::set(context.identities, role, &request.policy_document)
    });
    edited.await
}

pub(super) async fn delete(
    context: &Context<'_, impl Records>,
    request: RoleNamed,
) -> Result<Value, IamError> {
    entities::delete::<Role>(context, &request.role_name, |_| Ok(())).await
}

fn shown_whole(context: &Context<'_, impl Records>, mut role: Role) -> Result<Value, IamError> {
    let shown = entities::shown_whole::<Role>(role.entity());
    with_details(context, &role, shown)
}

/// Adds the role-specific fields to a rendered entity.
fn with_details(
    context: &Context<'_, impl Records>,
    role: &Role,
    mut shown: Value,
) -> Result<Value, IamError> {
    let trust_policy = trust::current(context.identities, role)?;
    shown["AssumeRolePolicyDocument"] = shown::document(&trust_policy);
    shown["MaxSessionDuration"] = role.session_seconds_max.into();
    if !role.description.is_empty() {
        shown["Description"] = role.description.as_str().into();
    }
    Ok(shown)
}
