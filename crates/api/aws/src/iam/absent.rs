//! What Squorum does not have: groups, instance profiles, passwords, second factors. Terraform asks for it before
//! it deletes users and roles, and goes on when there is none.

use serde::Deserialize;
use serde_json::Value;
use squorum_proto::identity::{Role, User};
use squorum_records::Records;

use super::context::Context;
use super::error::IamError;
use super::paging::Paging;

#[derive(Debug, Deserialize)]
#[serde(rename_all = "PascalCase")]
pub(super) struct Of {
    user_name: Option<String>,
    role_name: Option<String>,
}

/// An empty list, if whom it is about exists.
pub(super) fn list(
    context: &Context<'_, impl Records>,
    name: &str,
    request: &Of,
) -> Result<Value, IamError> {
    if let Some(user) = &request.user_name {
        context.find::<User>(user)?;
    }
    if let Some(role) = &request.role_name {
        context.find::<Role>(role)?;
    }
    Paging::default().page_of_short(name, [])
}

pub(super) fn delete_login_profile(
    context: &Context<'_, impl Records>,
    request: Of,
) -> Result<Value, IamError> {
    let user = context.user_name(request.user_name.as_deref())?;
    let user = user.unwrap_or_default();
    context.find::<User>(user)?;
    let user = user.to_owned();
    Err(IamError::NoSuchLoginProfile { user })
}
