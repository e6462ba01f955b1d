use super::iam::{Iam, IamError};

pub(super) fn disable(iam: &Iam, id: &str) -> Result<String, IamError> {
    change(iam, "UpdateAccessKey", id, Some("Inactive"))?;
    Ok(format!(
        "{id} is refused from now on. `squorum user enable-key {id}` takes it again."
    ))
}

pub(super) fn enable(iam: &Iam, id: &str) -> Result<String, IamError> {
    change(iam, "UpdateAccessKey", id, Some("Active"))?;
    Ok(format!("{id} is taken again."))
}

pub(super) fn remove(iam: &Iam, id: &str) -> Result<String, IamError> {
    change(iam, "DeleteAccessKey", id, None)?;
    Ok(format!("{id} is removed."))
}

/// IAM wants to know whose key it is, which the key's last use tells.
fn change(iam: &Iam, action: &str, id: &str, status: Option<&str>) -> Result<(), IamError> {
    let used = iam.call("GetAccessKeyLastUsed", &[("AccessKeyId", id)]);
    // IAM also denies access to a key that does not exist.
    let used = used.map_err(|error| match error {
        IamError::Rejected { code, message } if message.ends_with(id) => IamError::Rejected {
            code,
            message: format!("this account has no access key {id}"),
        },
        error => error,
    })?;
    let mut parameters = vec![("AccessKeyId", id)];
    // Without a name it is the root's.
    parameters.extend(used["UserName"].as_str().map(|name| ("UserName", name)));
    parameters.extend(status.map(|status| ("Status", status)));
    iam.call(action, &parameters).map(drop)
}
