//! Stubs for IAM features that Squorum does not support, such as groups, instance profiles,
//! passwords and MFA devices.
//!
//! Terraform queries these features before it deletes a user or role, and proceeds if the results
//! are empty.

use serde::Deserialize;
use serde_json::Value;
use squorum_proto::identity::{Role, User};

use super::context::Context;
use super::error::IamError;
use super::paging::Paging;

#[derive(Debug, Deserialize)]
#[serde(rename_all = "PascalCase")]
pub(super) struct EntityRequest {
    user_name: Option<String>,
    role_name: Option<String>,
}

/// Returns an empty list. Fails if the request specifies a user or role that does not exist.
pub(super) fn list(
    context: &Context<'_>,
    name: &str,
    request: &EntityRequest,
) -> Result<Value, IamError> {
    if let Some(user) = &request.user_name {
        context.find::<User>(user)?;
    }
    if let Some(role) = &request.role_name {
        context.find::<Role>(role)?;
    }
    Paging::default().page_by_index(name, [])
}

pub(super) fn delete_login_profile(
    context: &Context<'_>,
    request: EntityRequest,
) -> Result<Value, IamError> {
    let user = context.user_name(request.user_name.as_deref())?;
    let user = user.unwrap_or_default();
    context.find::<User>(user)?;
    let user = user.to_owned();
    Err(IamError::NoSuchLoginProfile { user })
}
