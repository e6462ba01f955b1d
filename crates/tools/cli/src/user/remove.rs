//! `squorum user remove`: deletes a user.

use squorum_client::output::count;

use super::requests::{Iam, IamError, text};

/// Describes the loss if the user has an active access key.
pub(super) fn loss(iam: &Iam, name: &str) -> Result<Option<String>, IamError> {
    let active = iam.active_keys(&[("UserName", name)])?.len();
    Ok((active > 0).then(|| {
        format!(
            "delete the user {name} and its {}",
            count(active, "active access key")
        )
    }))
}

/// Deletes a user. IAM requires the user's access keys and policies to be removed first.
pub(super) fn remove(iam: &Iam, name: &str) -> Result<String, IamError> {
    let user = ("UserName", name);
    // Delete the keys first, so that the user loses access even if a later step fails.
    let keys = iam.list("ListAccessKeys", &[user], "AccessKeyMetadata")?;
    for key in &keys {
        let id = text(key, "AccessKeyId")?;
        iam.call("DeleteAccessKey", &[user, ("AccessKeyId", &id)])?;
    }
    for policy in iam.list("ListUserPolicies", &[user], "PolicyNames")? {
        iam.call("DeleteUserPolicy", &[user, ("PolicyName", &policy.text)])?;
    }
    for policy in iam.list("ListAttachedUserPolicies", &[user], "AttachedPolicies")? {
        let arn = text(&policy, "PolicyArn")?;
        iam.call("DetachUserPolicy", &[user, ("PolicyArn", &arn)])?;
    }
    iam.call("DeleteUser", &[user])?;
    let keys = match keys.len() {
        0 => String::new(),
        1 => " and its access key".to_owned(),
        count => format!(" and its {count} access keys"),
    };
    Ok(format!("Deleted user {name}{keys}."))
}
