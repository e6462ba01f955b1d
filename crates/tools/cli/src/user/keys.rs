//! Disables, enables and deletes access keys.

use squorum_client::RequestError;

use super::requests::{Iam, IamError};

pub(super) fn disable(iam: &Iam, id: &str) -> Result<String, IamError> {
    change(iam, "UpdateAccessKey", id, Some("Inactive"))?;
    Ok(format!(
        "Disabled access key {id}. To undo this, run `squorum user enable-key {id}`."
    ))
}

pub(super) fn enable(iam: &Iam, id: &str) -> Result<String, IamError> {
    change(iam, "UpdateAccessKey", id, Some("Active"))?;
    Ok(format!("Enabled access key {id}."))
}

pub(super) fn remove(iam: &Iam, id: &str) -> Result<String, IamError> {
    change(iam, "DeleteAccessKey", id, None)?;
    Ok(format!("Deleted access key {id}."))
}

/// Describes the loss unless the key is known to be disabled.
pub(super) fn loss(iam: &Iam, id: &str) -> Result<Option<String>, IamError> {
    let name = owner(iam, id)?;
    let active = iam.active_keys(name.as_deref().map(|it| ("UserName", it)).as_slice());
    let is_active = active.ok().is_none_or(|it| it.iter().any(|it| it == id));
    let name = name.as_deref().unwrap_or("the root user");
    Ok(is_active.then(|| format!("delete the active access key {id} of {name}")))
}

fn change(iam: &Iam, action: &str, id: &str, status: Option<&str>) -> Result<(), IamError> {
    let (name, mut parameters) = (owner(iam, id)?, vec![("AccessKeyId", id)]);
    parameters.extend(name.as_deref().map(|name| ("UserName", name)));
    parameters.extend(status.map(|status| ("Status", status)));
    iam.call(action, &parameters).map(drop)
}

/// Returns the name of the key's user, or `None` if the key belongs to the account's root user.
fn owner(iam: &Iam, id: &str) -> Result<Option<String>, IamError> {
    let used = iam.call("GetAccessKeyLastUsed", &[("AccessKeyId", id)]);
    // IAM returns "access denied" if the key does not exist. That would mislead the user, so
    // replace the message.
    let used = used.map_err(|error| match error {
        IamError::Request(RequestError::Aws { code, message }) if message.ends_with(id) => {
            let message = format!("this account has no access key {id}");
            RequestError::Aws { code, message }.into()
        }
        error => error,
    })?;
    Ok(used.child("UserName").map(|name| name.text.clone()))
}
