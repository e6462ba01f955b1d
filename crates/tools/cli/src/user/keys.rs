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

/// Applies an action to an access key. IAM requires the name of the key's owner, so the name is
/// first looked up with `GetAccessKeyLastUsed`.
fn change(iam: &Iam, action: &str, id: &str, status: Option<&str>) -> Result<(), IamError> {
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
    let mut parameters = vec![("AccessKeyId", id)];
    // A key without a user name belongs to the account's root user.
    parameters.extend(used.child("UserName").map(|name| ("UserName", &*name.text)));
    parameters.extend(status.map(|status| ("Status", status)));
    iam.call(action, &parameters).map(drop)
}
