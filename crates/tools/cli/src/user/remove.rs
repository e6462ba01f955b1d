use super::iam::{Iam, IamError, text};

/// Removes a user with all that IAM wants to have gone before him.
pub(super) fn remove(iam: &Iam, name: &str) -> Result<String, IamError> {
    let user = ("UserName", name);
    // Keys first: whoever has one is refused at once, even if the rest fails.
    let keys = iam.list("ListAccessKeys", &[user], "AccessKeyMetadata")?;
    for key in &keys {
        let id = text(key, "AccessKeyId")?;
        iam.call("DeleteAccessKey", &[user, ("AccessKeyId", &id)])?;
    }
    for policy in iam.list("ListUserPolicies", &[user], "PolicyNames")? {
        let policy = policy.as_str().unwrap_or_default();
        iam.call("DeleteUserPolicy", &[user, ("PolicyName", policy)])?;
    }
    for policy in iam.list("ListAttachedUserPolicies", &[user], "AttachedPolicies")? {
        let arn = text(&policy, "PolicyArn")?;
        iam.call("DetachUserPolicy", &[user, ("PolicyArn", &arn)])?;
    }
    iam.call("DeleteUser", &[user])?;
    let keys = match keys.len() {
        0 => "who had no access key".to_owned(),
        1 => "with his access key".to_owned(),
        count => format!("with his {count} access keys"),
    };
    Ok(format!("{name} is removed, {keys}."))
}
